package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The commands change all machines of the cluster, so the test has a controller of its own.
func TestManual_NewVersionsApplyToTheNextMachine(t *testing.T) {
	requireShared(t)
	startController(t, account)
	other := testenv.ScheduledMachine("elsewhere", "127.1.9.3")
	other.Spec.ClusterName = "another"
	create(t, shared, other)
	machines := []*v1beta1.ScheduledMachine{testenv.ScheduledMachine("ws-1", "127.1.9.1"), testenv.ScheduledMachine("ws-2", "127.1.9.2")}
	for _, sm := range machines {
		sm.Spec.GracefulShutdownTimeout = "0s"
		sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"version":"v1.30.1+k0s.0","args":["--debug"]}`)
		active(t, shared, sm)
	}
	uids := func() string {
		return sh(t, "kubectl -n team-a get machine ws-1 ws-2 -o jsonpath='{.items[*].metadata.uid}{.items[*].metadata.deletionTimestamp}'")
	}
	before := uids()

	for range 2 {
		sh(t, documented(t, "guides/k0s.md", "Move the k0s version to machineTemplate"))
	}
	for _, sm := range machines {
		moved := read(t, shared, sm).Spec
		require.JSONEq(t, `{"args":["--debug"]}`, string(moved.BootstrapSpec.Spec.Raw))
		require.Equal(t, "v1.30.1+k0s.0", moved.MachineTemplate.Version)
		patchSpec(t, shared, sm, `{"bootstrapSpec":{"spec":{"version":"v1.30.1+k0s.0"}}}`)
	}
	other = read(t, shared, other)

	upgrade := documented(t, "guides/k0s.md", "Upgrade the child cluster's k0s")
	sh(t, strings.ReplaceAll(upgrade, "v1.37.4", "v1.31.1")+documented(t, "guides/k0s.md", "Move a machine to k0smotron's v1beta2"))
	require.Equal(t, "v1.31.1-k0s.0", sh(t, "kubectl -n team-a get k0smotroncontrolplane team-a-child -o jsonpath={.spec.version}"))
	require.JSONEq(t, string(other.Spec.BootstrapSpec.Spec.Raw), string(read(t, shared, other).Spec.BootstrapSpec.Spec.Raw))
	for _, sm := range machines {
		eventually(t, func(c *assert.CollectT) {
			now := read(t, shared, sm)
			require.JSONEq(c, `{"args":["--debug"]}`, string(now.Spec.BootstrapSpec.Spec.Raw), "the old field would win")
			require.Equal(c, "v1.31.1+k0s.0", now.Spec.MachineTemplate.Version)
			require.Equal(c, now.Generation, now.Status.ObservedGeneration)
			require.Equal(c, v1beta1.PhaseActive, now.Status.Phase)
		})
		awaitCondition(t, shared, sm, v1beta1.ConditionTemplatesValid, metav1.ConditionTrue, v1beta1.ReasonAccepted)
	}
	require.Equal(t, before, uids())

	patchSpec(t, shared, machines[0], `{"enabled":false}`)
	awaitPhase(t, shared, machines[0], v1beta1.PhaseDisabled)
	patchSpec(t, shared, machines[0], `{"enabled":true}`)
	awaitPhase(t, shared, machines[0], v1beta1.PhaseActive)
	require.Equal(t, "v1.31.1+k0s.0", sh(t, "kubectl -n team-a get machine ws-1 -o jsonpath={.spec.version}"))
	require.Regexp(t, `^\s*\[.*5spot`, sh(t, "kubectl -n team-a get k0sworkerconfig ws-1 -o jsonpath='{.spec.version} {.spec.preK0sCommands}'"))
	require.Contains(t, sh(t, "kubectl -n team-a get remotemachine ws-1 -o jsonpath={.spec.cleanUpCommands}"), "5spot")
}
