package scenarios

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// noSchedule returns taints in the format key=value.
func noSchedule(pairs ...string) (taints []v1beta1.NodeTaint) {
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		taints = append(taints, v1beta1.NodeTaint{Key: key, Value: value, Effect: corev1.TaintEffectNoSchedule})
	}
	return taints
}

func (d hostFixture) specTaints(pairs ...string) {
	d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.NodeTaints = noSchedule(pairs...) })
}

// taintNode replaces the Node's taints, like an administrator.
func (d hostFixture) taintNode(pairs ...string) {
	taints, err := json.Marshal(noSchedule(pairs...))
	require.NoError(d.t, err)
	d.patch(d.w.Child, d.Node(), fmt.Sprintf(`{"spec":{"taints":%s}}`, taints))
}

// awaitTaints gives the controller a minute, and checks the Node's taints.
func (d hostFixture) awaitTaints(want ...string) {
	d.t.Helper()
	d.w.Pass(time.Minute)
	var got []string
	for _, taint := range d.Node().Spec.Taints {
		got = append(got, strings.TrimSuffix(taint.ToString(), ":NoSchedule"))
	}
	require.ElementsMatch(d.t, want, got)
}

// registerWithoutController adds a machine, and stops the controller before its Node registers.
func (d hostFixture) registerWithoutController(edit func(*v1beta1.ScheduledMachine)) {
	d.w.Add(d.Name, edit)
	d.await("the Machine exists", func() bool { return d.Machine() != nil })
	d.w.StopController()
	d.await("the Node exists", func() bool { return d.Node() != nil })
}

func TestTaints_FollowSpec(t *testing.T) {
	withLent(t, specTainted, func(_ *testing.T, d hostFixture) {
		d.awaitCondition("NodeTainted=True/"+v1beta1.ReasonTaintsApplied, "")
		d.taintNode()
		d.awaitTaints("lent=1")
		d.taintNode("lent=changed", "admin")
		d.awaitTaints("lent=1", "admin")
		d.specTaints("lent=2")
		d.awaitTaints("lent=2", "admin")

		earlier := manifest[v1beta1.ScheduledMachine]("testdata/scheduledmachines/tainted.yaml")
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.NodeTaints = earlier.Spec.NodeTaints })
		d.awaitTaints("example.org/shared:PreferNoSchedule", "workload:NoExecute", "workload=batch", "admin")
		d.specTaints()
		d.awaitTaints("admin")
		d.awaitCondition("NodeTainted=True/"+v1beta1.ReasonNoTaints, "")
	})
}

func TestTaints_AreThereFromRegistration(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.registerWithoutController(func(sm *v1beta1.ScheduledMachine) { sm.Spec.NodeTaints = noSchedule("lent=1", "desk") })
		d.awaitTaints(reclaim.TaintAgentNotArmed, "lent=1", "desk")

		d.specTaints("lent=2")
		d.w.StartController(sim.Flags{})
		d.AwaitLent(2 * time.Minute)
		d.awaitTaints("lent=2")
		d.taintNode("lent=2", "desk") // now that of an administrator
		d.awaitTaints("lent=2", "desk")
	})
}

func TestTaints_OfAServerAreThereFromRegistration(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.registerWithoutController(func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.KillIfCommands, sm.Spec.NodeTaints = nil, noSchedule("lent=1", "rack")
		})
		d.awaitTaints("lent=1", "rack")

		d.specTaints("lent=2")
		d.w.StartController(sim.Flags{})
		d.awaitTaints("lent=2")
		d.specTaints()
		d.awaitTaints()
	})
}

// The API server rejects a Node that has a key and effect twice.
func TestTaints_OfArgsAreNotRegisteredTwice(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.registerWithoutController(func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.NodeTaints = noSchedule("lent=1", "desk")
			sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"args":["--taints=lent=1:NoSchedule,big-desk:NoSchedule"]}`)
		})
		d.awaitTaints(reclaim.TaintAgentNotArmed, "lent=1", "big-desk", "desk")

		d.specTaints()
		d.w.StartController(sim.Flags{})
		d.awaitTaints("lent=1", "big-desk")
	})
}

func TestTaints_KeepTaintOfAdministrator(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.taintNode("lent=admin", "equal")
		d.awaitTaints("lent=admin", "equal")
		d.specTaints("lent=1", "equal", "free")
		d.awaitTaints("lent=admin", "equal", "free")
		d.awaitCondition("TaintOwnershipConflict=True/ValueDiffers", `lent:NoSchedule is "admin" on the Node and "1" in spec.nodeTaints`)
		d.awaitCondition("Ready=False/TaintOwnershipConflict", "")
		require.Equal(t, noSchedule("free"), d.SM().Status.AppliedNodeTaints)
		d.taintNode("lent=admin", "equal", "free", "another")
		d.requireEvents(1, "TaintOwnershipConflict")

		d.taintNode("equal", "free")
		d.awaitTaints("lent=1", "equal", "free")
		d.awaitCondition("TaintOwnershipConflict=/", "")
		d.specTaints()
		d.awaitTaints("equal")
	})
}

// The recorded taints belong to the deleted Node. On a new one, a taint with their key belongs to
// the administrator.
func TestReplacedNode_GetsTaintsAndAgent(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.NoGuard) // it would clean a host whose Node was deleted
		d.add("").AwaitLent(2 * time.Minute)
		d.specTaints("lent=1", "free")
		d.awaitTaints("lent=1", "free")
		old := d.Node().DeepCopy()
		require.NoError(t, d.w.Child.Delete(t.Context(), old))
		d.register(&corev1.Node{Spec: corev1.NodeSpec{ProviderID: old.Spec.ProviderID}, Status: old.Status})
		d.taintNode("lent=admin")
		d.awaitTaints("lent=admin", "free")
		require.Equal(t, d.Node().UID, d.SM().Status.NodeRef.UID)
		require.True(t, d.Armed())
	})
}
