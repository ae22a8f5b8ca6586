package main

import (
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/crypto/ssh"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func keyFile(t *testing.T) string {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	block, err := ssh.MarshalPrivateKey(key, "")
	require.NoError(t, err)
	return file(t, string(pem.EncodeToMemory(block)))
}

// withModel returns a cluster with the machine ws-1, which has the default hours and is open for an hour.
func withModel(t *testing.T) client.Client {
	t.Helper()
	api := newAPI()
	out, err := run(t, api, "lend", "WS-1", "--address=admin@ws-1.test:2222", "--ssh-key", keyFile(t), "--timezone=Europe/Zurich",
		"--cluster-name=child", "--k0s-version=1.34.1", "--programs=idea; “blender”", "--labels=floor=1", "-o=yaml")
	require.NoError(t, err)
	require.NotContains(t, out, "Secret")
	_, err = run(t, api, "lend", "ws-1", "--for=1 hour")
	require.NoError(t, err)
	return api
}

// The script in the sample of 1.5.0 has text that could be taken for a setting of one host.
func TestLend_CopiesTheOwnAddressUnchanged(t *testing.T) {
	const path = "../../controller/k0smotron/testdata/pasted-script.yaml"
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var sample v1beta1.ScheduledMachine
	require.NoError(t, yaml.Unmarshal(text, &sample))
	api := newAPI()
	for _, step := range [][2]string{{"ws-1", path}, {"ws-2", "ws-1"}} {
		name, model := step[0], step[1]
		_, err := run(t, api, "lend", name, "--address="+name+".test", "--ssh-key", keyFile(t), "--like="+model)
		require.NoError(t, err)
		lent := stored(t, api, name)
		require.JSONEq(t, string(sample.Spec.BootstrapSpec.Spec.Raw), string(lent.Spec.BootstrapSpec.Spec.Raw))
		require.True(t, k0smotron.HasOwnNetwork(lent))
	}
}

func TestLend_CopiesModelWithoutItsState(t *testing.T) {
	api := withModel(t)
	model := stored(t, api, "ws-1")
	model.Spec.KillSwitch, model.Spec.Schedule.Enabled = true, new(false)
	require.NoError(t, api.Update(t.Context(), model))
	hosts := "name,address\n"
	for i := range 200 {
		hosts += fmt.Sprintf("ws-%d,ws-%[1]d.test\n", i)
	}
	out, err := runOn(t, 80, api, "lend", "--from", file(t, hosts), "--like=ws-1")
	require.NoError(t, err)
	require.Regexp(t, `199 +created; joins 2026-12-17 19:00.*\n1 +unchanged`, out)
	requireFits(t, out, 5) // with the time zone
	sm := stored(t, api, "ws-7")
	require.Empty(t, sm.Labels)
	require.Empty(t, sm.Annotations)
	require.Equal(t, []string{"idea", "blender"}, sm.Spec.KillIfCommands)
	require.JSONEq(t, `{"address":"ws-7.test","port":2222,"user":"admin","useSudo":true,"sshKeyRef":{"name":"ws-1-ssh"}}`, string(sm.Spec.InfrastructureSpec.Spec.Raw))

	sm.Spec.Schedule.Except = []string{"2026-12-17"}
	require.NoError(t, api.Update(t.Context(), sm))
	out, err = run(t, api, "lend", "ws-7", "--for=2h", "-n= Team-A")
	require.NoError(t, err)
	require.Contains(t, out, "because today is in spec.schedule.except")
	require.True(t, stored(t, api, "ws-7").Spec.Schedule.OpenUntil.Time.Equal(hours(2)))
}

func TestLend_NotesFlagsThatAnExistingMachineIgnores(t *testing.T) {
	api := withModel(t)
	for flags, noted := range map[string]bool{"--for=2h": false, "--for=2h --like=ws-1 --address=ws-1.test --programs=java": true} {
		notes := lendNotes(t, api, "ws-1 "+flags)
		require.Equal(t, noted, strings.Contains(notes, "only --for applies to ws-1"), notes)
	}
}

func TestLend_CreatesNothingAfterMistakeOrDryRun(t *testing.T) {
	api := withModel(t)
	from := func(row string) string { return "--like=ws-1 --from=" + file(t, "name,address\nws-2,ws-2.test\n"+row) }
	for args, want := range map[string]string{
		from("ws-3,WS-1.test."):                       ":3: ws-3 has the same address as ws-1 (ws-1.test:2222)",
		from("ws-3,ws-2.test"):                        ":3: ws-3 has the same address as ws-2 (ws-2.test:2222)",
		from("WS-2,ws-3.test"):                        ":3: ws-2 is listed twice; remove one row, or rename it if it is another host",
		from("ws-1,ws-3.test"):                        ":3: ws-1 exists with the address ws-1.test:2222; if this is another host, choose",
		from("") + " --ssh-secret=typo":               "the Secret typo of ws-2 does not exist",
		from("") + " --ssh-key=" + file(t, "a diary"): "not an SSH private key",
		from("") + " --user=admin":                    "use --ssh-user",
		from("") + " --dry-run=server":                "DRY RUN",
		from("") + " --dry-run=client -o=yaml":        "address: ws-2.test",
		"ws-2 --for=1h":                               "give --address to create it",
		"ws-1 --for=1":                                "from 1m to 7d",
		"ws-1 --for=1h --programs=java":               "only --for for an existing one",
		"ws-2 --address=ws-2.test --like=../../deploy/samples/scheduledmachine.yaml --dry-run -o=yaml": "clusterName: team-a-child",
	} {
		out, err := run(t, api, strings.Fields("lend "+args)...)
		require.Contains(t, fmt.Sprint(out, err), want)
		require.Equal(t, 1, decode[statusResult](t, api, "status").Phases["Pending"], args)
	}
}

// After a dry run the machine does not exist, so an API server rejects an apply of only some fields.
func TestLend_AppliesNoRuntimeFieldsInADryRun(t *testing.T) {
	incomplete := errors.New("spec.clusterName: Required value")
	api := interceptor.NewClient(newAPI(), interceptor.Funcs{
		Apply: func(context.Context, client.WithWatch, runtime.ApplyConfiguration, ...client.ApplyOption) error {
			return incomplete
		},
	})
	command := []string{"lend", "ws-1", "--address=ws-1.test", "--ssh-key", keyFile(t), "--for=1h", "--programs=comm:idea", "--cluster-name=child", "--k0s-version=1.34.1"}
	_, err := run(t, api, append(command, "--dry-run=server")...)
	require.NoError(t, err)
	_, err = run(t, api, command...)
	require.ErrorIs(t, err, incomplete)
}

func TestLend_RefusesAMachineThatIsBeingDeleted(t *testing.T) {
	api := withModel(t)
	sm := stored(t, api, "ws-1")
	sm.Finalizers = []string{v1beta1.Finalizer}
	require.NoError(t, api.Update(t.Context(), sm))
	require.NoError(t, api.Delete(t.Context(), sm))
	before := stored(t, api, "ws-1")
	const refusal = "ws-1 is being deleted; wait until it is gone, and then lend it again"
	for args, want := range map[string]string{
		"ws-1 --for=2h":                                  refusal,
		"ws-1 --for=2h --dry-run=client":                 refusal,
		"ws-1 --like=ws-1 --address=ws-1.test":           refusal,
		"ws-1 --like=ws-1 --address=other.test --for=2h": refusal,
		"ws-2 --like=ws-1 --address=ws-1.test":           "ws-2 has the same address as ws-1, which is being deleted; wait until ws-1 is gone",

		"--like=ws-1 --for=2h --from=" + file(t, "name,address\nws-2,ws-2.test\nWS-1,ws-1.test\n"): ":3: " + refusal,
	} {
		out, err := run(t, api, strings.Fields("lend "+args)...)
		require.ErrorContains(t, err, want, args)
		require.Empty(t, out, args)
		var all v1beta1.ScheduledMachineList
		require.NoError(t, api.List(t.Context(), &all))
		require.Len(t, all.Items, 1, args)
		require.Equal(t, before.ResourceVersion, all.Items[0].ResourceVersion, args)
	}
	_, err := run(t, api, "lend", "ws-2", "--like=ws-1", "--address=ws-2.test")
	require.NoError(t, err, "it can still be the template of another host")
}
