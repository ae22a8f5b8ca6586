package k0smotron

import (
	"crypto/sha256"
	"encoding/hex"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestExplainFailure(t *testing.T) {
	const exited = "failed to run command: ssh session wait: Process exited with status "
	for message, want := range map[string]string{
		exited + "80":  "k0s cannot be downloaded",
		exited + "6":   "Correct downloadURL",
		exited + "22":  "spec.machineTemplate.version is a k0s release",
		exited + "23":  "cannot be downloaded: a command ended with curl's status 23",
		exited + "127": "k0s is probably missing",
		exited + "126": "Check your own commands in spec.bootstrapSpec.spec",
		exited + "81":  "k0s exits at its start. On the host",
		exited + "82":  "cgroup v1",
		exited + "83":  "does not reach the API server",
		exited + "84":  "no address of its own",
		exited + "85":  "no dedicated IP: no DHCP server",
		exited + "86":  "busybox",
		exited + "87":  "Ethernet cable",
		exited + "88":  "no router",
		exited + "89":  "no name server",
		exited + "90":  "systemd 242",
		exited + "91":  "macvlan",
		exited + "1":   "ended with status 1.",
		"failed to connect to host: ssh: handshake failed: ssh: unable to authenticate": "cannot log in",
		"failed to connect to host: dial tcp 192.0.2.1:22: connection timed out":        "Open the SSH port",
		"failed to connect to host: context deadline exceeded":                          "take more than 10 seconds",
		"bootstrap sentinel file not found":                                             "kubectl -n team-a get remotemachine",
	} {
		require.Contains(t, ExplainFailure("team-a", "failed to provision RemoteMachine: "+message), want)
	}
}

func TestDownloadOf(t *testing.T) {
	require.Equal(t, "https://get.k0s.sh", downloadOf(map[string]any{}))
	require.Empty(t, downloadOf(map[string]any{"preInstalledK0s": true}))
	for given, want := range map[string]string{"http://a:8000/k0s": "http://a:8000/k0s", "https://$(hostname)/k0s": "", "oci://a/k0s": ""} {
		require.Equal(t, want, downloadOf(map[string]any{"downloadURL": given}))
	}
}

func TestFailureMessage_FallsBackToTheCondition(t *testing.T) {
	const (
		exited = "Process exited with status "
		field  = "failureMessage: " + exited + "75"
		silent = "status: 'False', message: See the log"
	)
	changed := time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC)
	condition := func(fields string) string {
		return "conditions: [{type: Ready, status: 'False', message: " + exited + "77, lastTransitionTime: '2026-04-20T18:00:00Z'}, " +
			"{type: BootstrapExecSucceeded, lastTransitionTime: '2026-04-20T19:00:00Z', " + fields + "}]"
	}
	for name, tt := range map[string]struct {
		metadata, status string
		age              time.Duration
		failed           bool
		reason           JoinRefusalReason
	}{
		"no status":                     {},
		"the field of v1beta1":          {status: field, failed: true, reason: ProgramRuns},
		"the field of v1beta2":          {status: "deprecated: {v1beta1: {" + field + "}}", failed: true, reason: ProgramRuns},
		"field and condition":           {status: field + ", " + condition(silent), age: time.Hour, failed: true, reason: ProgramRuns},
		"a field without a status":      {status: "failureMessage: down, " + condition(silent), age: time.Hour, failed: true},
		"the field may follow":          {status: condition(silent), age: 9 * time.Second},
		"no field has followed":         {status: condition(silent), age: 10 * time.Second, failed: true, reason: UnknownCause},
		"a condition without a message": {status: condition("status: 'False'"), age: time.Hour, failed: true, reason: UnknownCause},
		"a refusal in the condition":    {status: condition("status: 'False', message: " + exited + "76"), age: time.Hour, failed: true, reason: KeptByOwner},
		"a failure in the condition":    {status: condition("status: 'False', message: " + exited + "22"), age: time.Hour, failed: true},
		"the join has succeeded":        {status: condition("status: 'True'"), age: time.Hour},
		"the result is not known":       {status: condition("status: Unknown"), age: time.Hour},
		"being deleted":                 {metadata: "deletionTimestamp: '2026-04-20T19:30:00Z'", status: condition(silent), age: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			remote := &unstructured.Unstructured{}
			require.NoError(t, yaml.Unmarshal([]byte("{metadata: {"+tt.metadata+"}, status: {"+tt.status+"}}"), &remote.Object))
			message := FailureMessage(remote, changed.Add(tt.age))
			require.Equal(t, tt.failed, message != "", message)
			reason, _ := JoinRefusal(message)
			require.Equal(t, tt.reason, reason)
		})
	}
}

func TestJoinSpec_HashesTheEffectiveIsolation(t *testing.T) {
	hash := func(priority v1beta1.HostPriority, isolation v1beta1.HostIsolation) string {
		return JoinSpec(&v1beta1.ScheduledMachine{Spec: v1beta1.ScheduledMachineSpec{HostPriority: priority, HostIsolation: isolation}})
	}
	require.Equal(t, hash("", v1beta1.HostIsolationFull), hash("", ""))
	stored := sha256.Sum256([]byte(`[null,null,"","Normal",""]`))
	require.Equal(t, hex.EncodeToString(stored[:16]), hash(v1beta1.HostPriorityNormal, ""), "a server keeps its Machine")
}
