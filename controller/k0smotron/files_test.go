package k0smotron

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// withFile returns a ScheduledMachine whose second file has these fields.
func withFile(t *testing.T, fields string) *v1beta1.ScheduledMachine {
	t.Helper()
	sm := manifest(t, dedicatedSample)
	sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"files":[{"path":"/etc/a","content":"a"},{"path":"/etc/b",` + fields + `}]}`)
	return sm
}

func TestFiles_AreUploadedOnlyForRoot(t *testing.T) {
	files := extendedSpec(withFile(t, `"content":"b","permissions":"0664","owner":"ada:staff"`))["files"].([]any)
	require.Equal(t, []any{
		map[string]any{"path": hostscripts.StagedPath(0), "content": "a", "permissions": "0600"},
		map[string]any{"path": hostscripts.StagedPath(1), "content": "b", "permissions": "0600"},
	}, files[len(files)-2:])
	require.Contains(t, fmt.Sprint(files), "\nmode-1 0644\nmode-2 0664\nuser-2 ada:staff\n")
}

func TestFiles_KeepValuesOfWrongTypeForTheAPIServer(t *testing.T) {
	require.Contains(t, extendedSpec(withFile(t, `"permissions":420,"owner":1000`))["files"],
		map[string]any{"path": hostscripts.StagedPath(1), "permissions": int64(420), "owner": int64(1000)})
}

func TestValidateFiles_NamesTheEntry(t *testing.T) {
	for fields, want := range map[string]string{
		`"content":"b","append":true`:                 "uses append",
		`"content":"b!","encoding":"base64"`:          "has the encoding base64",
		`"content":"b","permissions":"rw-r--r--"`:     "has invalid permissions",
		`"content":"b","owner":"ada\nisolation None"`: "has an invalid owner",
		`"content":"YW\n Jj\n","encoding":"base64"`:   "",
		`"contentFrom":{},"encoding":"base64"`:        "",
		`"content":"b!","append":false,"owner":"a:b"`: "",
		`"content":"b","permissions":"02755"`:         "",
	} {
		if err := ValidateFiles(withFile(t, fields)); want == "" {
			require.NoError(t, err, fields)
		} else {
			require.ErrorContains(t, err, `spec.bootstrapSpec.spec.files[1]: "/etc/b" `+want)
		}
	}
}

func TestFailedUpload_OfInvalidEntryDoesNotBlameSSHUser(t *testing.T) {
	for cause, want := range map[string]string{
		"file %s uses append, which is not supported when provisioning over ssh":          "files[1] uses append",
		"failed to base64 decode content of file %s: illegal base64 data at input byte 0": "files[1] has the encoding base64",
	} {
		message := "failed to provision RemoteMachine: failed to upload file: " + fmt.Sprintf(cause, hostscripts.StagedPath(1))
		_, refused := JoinRefusal(message)
		require.False(t, refused)
		require.Contains(t, ExplainFailure("team-a", message), want)
	}
}

func TestJoinRefusal_IgnoresStderrAfterTheStatus(t *testing.T) {
	const exited = "failed to run command: command result: process finished with error: Process exited with status "
	for stderr, want := range map[string]JoinRefusalReason{
		"75 (This machine does not join its cluster: java runs)": ProgramRuns,
		"75 (failed to upload file runs)":                        ProgramRuns,
		"1 (Process exited with status 76)":                      "",
	} {
		reason, _ := JoinRefusal(exited + stderr)
		require.Equal(t, want, reason, stderr)
	}
}
