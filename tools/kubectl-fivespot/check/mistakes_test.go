package check

import (
	"testing"

	"github.com/stretchr/testify/require"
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
