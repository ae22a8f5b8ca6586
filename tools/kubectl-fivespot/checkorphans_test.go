package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// capiMachine returns a Machine without a ScheduledMachine. label is the ScheduledMachine's name, or "".
func capiMachine(namespace, name, label string) string {
	if label != "" {
		label = v1beta1.ScheduledMachineLabel + ": " + label
	}
	return fmt.Sprintf(`apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, metadata: {namespace: %s, name: %s, labels: {%s}},
  spec: {clusterName: team-a-child, bootstrap: {dataSecretName: none},
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RemoteMachine, name: %[2]s}}`, namespace, name, label)
}

func TestCheck_WarnsOfAMachineWithoutItsScheduledMachine(t *testing.T) {
	const orphaned = "the Machine has no ScheduledMachine, so its host follows no schedule and is given back after an hour"
	const advice = ` => if a restore or a move is under way, let it finish; .*lend the host again.*kubectl delete machine NAME -n team-a # docs/on-call.md#.*`
	i := healthyInstallation(t)
	// shows waits for a text in the output, because changes of roles and CRDs take effect with a delay.
	shows := func(s *server, scope, text string) (out string) {
		require.EventuallyWithT(t, func(c *assert.CollectT) {
			out, _ = s.run(t, "check", scope, "--probe-hosts=false", "-o=wide")
			require.Contains(c, out, text)
		}, time.Minute, 200*time.Millisecond)
		return out
	}
	put(t, i.Admin, capiMachine("team-a", "worker-1", ""))
	put(t, i.Admin, capiMachine("team-a", "copy-of-ws-9", "ws-9"))
	put(t, i.Admin, capiMachine("team-a", "leaving", "leaving"))
	put(t, i.Admin, capiMachine("default", "ws-2", "ws-2"))
	kubectl(t, i.Management, `-n team-a patch machine leaving --type=merge -p {"metadata":{"finalizers":["example.org/keep"]}}`,
		"-n team-a delete machine leaving --wait=false")
	i.finds(t)
	shows(&i.server, "-A", orphaned+" (default/ws-2)\n")

	kubectl(t, i.Management, "-n team-a delete sm ws-1")
	i.finds(t, `warning machines: `+orphaned+` \[ws-1\]`+advice)
	kubectl(t, i.Management, "-n team-a delete sm ws-2")
	i.finds(t, `warning machines: `+orphaned+` \[ws-1 ws-2\]`+advice)

	t.Run("a user may list only one of the two kinds", func(t *testing.T) {
		for kind, want := range map[string]string{"scheduledmachines": "none in namespace team-a", "machines": "no permission to read ScheduledMachines"} {
			kubeconfig, err := i.Management.KubeconfigOf(kind)
			require.NoError(t, err)
			kubectl(t, i.Management, fmt.Sprintf("create clusterrole %[1]s --verb=list --resource=%[1]s,secrets,clusters.cluster.x-k8s.io", kind),
				fmt.Sprintf("create clusterrolebinding %[1]s --clusterrole=%[1]s --user=%[1]s", kind))
			limited := &server{owner: file(t, string(kubeconfig))}
			shows(limited, "-n=team-a", "(team-a-child)") // the role is in effect
			require.NotRegexp(t, orphaned+"|read Machines", shows(limited, "-n=team-a", want))
		}
	})
	t.Run("the CRD is gone", func(t *testing.T) {
		kubectl(t, i.Management, "delete -k deploy/crds")
		require.Contains(t, shows(&i.server, "-n=team-a", "5-Spot is not installed"), orphaned+" (ws-1, ws-2)\n")
	})
	t.Run("another CRD serves only v1beta1", func(t *testing.T) {
		put(t, i.Admin, `apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: scheduledmachines.5spot.finos.org},
  spec: {group: 5spot.finos.org, scope: Namespaced, names: {kind: ScheduledMachine, plural: scheduledmachines},
    versions: [{name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}`)
		require.NotContains(t, shows(&i.server, "-n=team-a", "Rust implementation"), orphaned)
	})
}
