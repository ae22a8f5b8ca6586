package check

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func workerWith(args string) string {
	return "bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {args: [" + args + "]}}"
}

func TestFleet_WarnsAboutAStartUpTaint(t *testing.T) {
	for key, warns := range map[string]bool{
		"node.cilium.io/agent-not-ready":                 true,
		"efs.csi.aws.com/agent-not-ready":                true,
		"cni.istio.io/not-ready":                         true,
		"node.cloudprovider.kubernetes.io/uninitialized": true,
		"node.cluster.x-k8s.io/uninitialized":            true,
		"example.org/not-ready":                          false,
		"example.org/agent-not-ready-yet":                false,
	} {
		spec := "nodeTaints: [{key: desk, effect: NoSchedule}, {key: " + key + ", effect: NoSchedule}]"
		require.Equal(t, warns, fleetWarns(t, spec, "templates", "move it to --taints"), key)
	}
}

func TestFleet_WarnsAboutTaintsThatReplaceThoseOfTheController(t *testing.T) {
	const (
		register    = "'--kubelet-extra-args=--max-pods=50 --register-with-taints=a=b:NoSchedule'"
		workstation = ", killIfCommands: [java]"
		tainted     = ", nodeTaints: [{key: desk, effect: NoSchedule}]"
	)
	for spec, warns := range map[string]bool{
		workerWith(register) + tainted:     true,
		workerWith(register) + workstation: true,
		workerWith("'--debug --kubelet-extra-args=--register-with-taints=a:NoSchedule'") + tainted: true,
		workerWith("--kubelet-extra-args, '\"--register-with-taints=a:NoSchedule\"'") + tainted:    true,

		workerWith(register): false,
		workerWith(register) + ", nodeTaints: [{key: a, value: b, effect: NoSchedule}]": false,
		workerWith(register+", --profile=desk") + tainted:                               false,
		workerWith("'--taints=a=b:NoSchedule'") + tainted:                               false,
	} {
		require.Equal(t, warns, fleetWarns(t, spec, "templates", "use --taints"), spec)
	}
}

func TestFleet_WarnsAboutARoleLabel(t *testing.T) {
	for args, warns := range map[string]bool{
		`--labels=node-role.kubernetes.io/worker=`:                            true,
		`--labels, node-role.kubernetes.io/worker=`:                           true,
		`'--labels "rack-id=4,node-role.kubernetes.io/worker="'`:              true,
		`'--labels=host=$(hostname --short),node-role.kubernetes.io/worker='`: true,
		`--labels=node-role.kubernetes.io/worker=, --labels=rack=4`:           true,
		`--kubelet-extra-args=--node-labels=node-role.kubernetes.io/worker=`:  true,

		`--labels=node.kubernetes.io/rack=4`:                                  false,
		`--labels=node-role.example.org/worker=`:                              false,
		`--labels=rack=4, '--taints=node-role.kubernetes.io/infra:NoExecute'`: false,
	} {
		require.Equal(t, warns, fleetWarns(t, workerWith(args), "templates", "spec.machineTemplate.labels"), args)
	}
}

func TestMistakes_NamesBadEntriesAndHostKeys(t *testing.T) {
	const key = " ssh-ed25519 SHA256:0123456789012345678901234567890123456789012"
	for _, tt := range []struct{ entry, key, want string }{
		{"/opt/app/lib/*", "ws-1:22" + key, ""},
		{"idea*", "", `"idea*": is a pattern`},
		{"idea, steam", "", "is a list"},
		{"idea", "SHA256:short", "host-key is not valid"},
		{"idea", "ws-2:22" + key, "for another address"},
	} {
		sm := fromYAML[machine](t, "spec: {infrastructureSpec: {kind: RemoteMachine, spec: {address: ws-1}}}")
		sm.Spec.KillIfCommands, sm.Annotations = []string{tt.entry}, map[string]string{v1beta1.HostKeyAnnotation: tt.key}
		found := mistakes(&sm)
		require.Equal(t, tt.want == "", len(found) == 0, tt)
		require.Contains(t, fmt.Sprint(found), tt.want)
	}
}

func TestMistakes_NameEveryEntryThatCannotMatch(t *testing.T) {
	for entry, fails := range map[string]bool{"comm:/usr/bin/idea": true, "~/bin/idea": true, "kubelet": true, "/opt/app/lib/*": false} {
		sm := &machine{Spec: v1beta1.ScheduledMachineSpec{KillIfCommands: []string{"comm:code", entry}}}
		require.Equal(t, fails, len(mistakes(sm)) == 1, entry)
	}
}
