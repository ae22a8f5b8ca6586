package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim"
)

func withAgentCheck(value string) sim.Edit {
	return func(sm *v1alpha1.ScheduledMachine) {
		metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1alpha1.AgentCheckAnnotation, value)
	}
}

func TestNoAgent_NoPodsUntilTheImageCanBePulled(t *testing.T) {
	for name, bootstrap := range map[string]string{
		"the Node registers with the taint": `{"useSystemHostname":true}`,
		"the controller adds the taint":     `{"args":["--profile=gpu"]}`,
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Add("ws-1", withAgentCheck("of"), func(sm *v1alpha1.ScheduledMachine) { sm.Spec.BootstrapSpec.Spec.Raw = []byte(bootstrap) })
				h.Break(sim.NoAgentImage)
				w.Pass(5 * time.Second)
				w.Lag("Machine", time.Minute) // with its nodeRef
				w.Always("the Node has no pods", 9*time.Minute, func() bool { return len(h.Pods()) == 0 })
				w.Lag("Machine", 0)
				require.Contains(t, h.SM().Status.Message, "no armed agent")
				require.True(t, metrics.MachineOf(&h.SM().Status).Unarmed)
				require.Contains(t, h.Condition(v1alpha1.ConditionAgentReady).Message, `ignored, because it is "of"`)

				w.KillLeader()
				w.Await("the host is clean", 3*time.Minute, h.Clean)
				h.AwaitPhase(v1alpha1.PhasePending, time.Minute)
				require.Contains(t, h.SM().Status.Message, "can pull its image")
				require.Equal(t, 1.0, w.Metric("fivespot_replacements_total", "reason=AgentNotArmed"))
				require.True(t, metrics.MachineOf(&h.SM().Status).Broken)
				h.Repair(sim.NoAgentImage)
				h.AwaitLent(6 * time.Minute)
				require.Equal(t, metrics.Machine{Phase: v1alpha1.PhaseActive, Scheduled: true}, metrics.MachineOf(&h.SM().Status))
			})
		})
	}
}

func TestNoAgent_NoPodsWhileTheControllerIsDown(t *testing.T) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		h := w.Add("ws-1")
		w.Await("the Machine exists", time.Minute, func() bool { return h.Machine() != nil })
		w.StopController()
		w.Always("the Node has no pods", time.Hour, func() bool { return len(h.Pods()) == 0 })
		w.StartController(sim.Flags{})
		h.AwaitLent(time.Minute)
	})
}

func TestNoAgent_OptOutsKeepTheMachine(t *testing.T) {
	for name, optOut := range map[string]func(*sim.Host){
		"shell tool":    func(h *sim.Host) { h.Edit(withAgentCheck(` "Off" `)) },
		"empty list":    func(h *sim.Host) { h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.KillIfCommands = nil }) },
		"label":         func(h *sim.Host) { h.EditNode(func(n *corev1.Node) { n.Labels[reclaim.LabelAgent] = "never" }) },
		"own list":      func(h *sim.Host) { h.Edit(withAgentCheck("own-list")) },
		"no annotation": func(h *sim.Host) { h.Edit(withAgentCheck("")) },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Add("ws-1", withAgentCheck("current-list"))
				h.Break(sim.NoAgentImage)
				w.Pass(time.Minute)
				h.EditNode(func(n *corev1.Node) { // an agent of an earlier version, which does not renew
					n.Annotations[reclaim.AnnotationAgentState] = `{"state":"armed","configHash":"another"}`
				})
				w.Pass(time.Minute)
				require.False(t, h.Schedulable())
				optOut(h)
				w.Await("the Node takes pods", 5*time.Second, h.Schedulable)
				w.Always("the Node takes pods", time.Hour, h.Schedulable)
			})
		})
	}
}

func TestNoAgent_OwnListCountsUnlikeAnOutdatedOne(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d desk) {
		d.Break(sim.AgentDead)
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"1"}`)
		d.await("the Node is tainted", func() bool { return !d.Schedulable() })
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"2","ownList":true}`)
		d.await("the Node takes pods", d.Schedulable)
		d.awaitCondition("AgentReady=True/Armed", "own list")
	})
}

func TestNoAgent_UpgradeKeepsTheMachineOfTheShellTool(t *testing.T) {
	withDesk(t, func(t *testing.T, d desk) {
		d.Break(sim.NoAgentImage)
		d.w.Lent(d.Name, withAgentCheck("off"))
		d.annotate(d.Machine(), v1alpha1.AddressAnnotation, "null") // as a released controller has left them
		d.annotate(d.SM(), v1alpha1.AgentCheckAnnotation, "null")
		d.w.Always("the pods run", time.Hour, func() bool { return d.Containers() == d.Capacity })
		require.False(t, d.Schedulable())
		require.True(t, metrics.MachineOf(&d.SM().Status).Unarmed)
		require.Contains(t, d.SM().Status.Message, "annotate --overwrite sm ws-1 5spot.finos.org/agent-check=off")
		d.reclaim()
	})
}

func TestNoAgent_OptOutEndsTheBackoff(t *testing.T) {
	withDesk(t, func(_ *testing.T, d desk) {
		d.Break(sim.NoAgentImage)
		d.add("").w.Pass(11 * time.Minute)
		d.awaitCondition("Replacement=True/BackingOff", "agent-check")
		d.Edit(withAgentCheck("off"))
		d.AwaitLent(time.Minute)
	})
}

func TestNoAgent_DeadAgentLosesItsMachine(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1", func(sm *v1alpha1.ScheduledMachine) {
			sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "1h", "0s"
		})
		version := h.SM().ResourceVersion
		w.Always("renewals change nothing", 10*time.Minute, func() bool { return h.Schedulable() && h.SM().ResourceVersion == version })
		own := corev1.Taint{Key: "team", Effect: corev1.TaintEffectPreferNoSchedule}
		h.EditNode(func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{own} })

		h.Break(sim.AgentDead)
		h.Break(sim.PodsStuck)
		tainted := func() bool { return agentconfig.Tainted(h.Node()) }
		w.Await("the Node is tainted", reclaim.RenewTimeout+time.Second, tainted)
		require.Contains(t, h.Node().Spec.Taints, own)
		w.KillLeader()
		w.Always("the Node is tainted", 5*time.Minute, tainted)
		require.Equal(t, v1alpha1.ReasonSilent, h.Condition(v1alpha1.ConditionAgentReady).Reason)
		h.Break(sim.NotReady)
		w.Pass(time.Minute)
		h.Repair(sim.NotReady)
		w.Await("no container runs", 5*time.Minute+10*time.Second, func() bool { return h.Containers() == 0 })
	})
}

func TestNoAgent_EndsALongGracePeriod(t *testing.T) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		h := w.Lent("ws-1", func(sm *v1alpha1.ScheduledMachine) { sm.Spec.GracefulShutdownTimeout = "24h" })
		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(false) })
		h.Break(sim.AgentDead)
		w.Await("the host is clean", 13*time.Minute, h.Clean)
	})
}

func TestNoAgent_RejectedTaintRemovesTheMachine(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		w.Intercept(func(r sim.Request) (a sim.Answer) {
			if r.String() == "patch Node" {
				a.Refuse = apierrors.NewForbidden(corev1.Resource("nodes"), h.Name, errors.New("policy"))
			}
			return a
		})
		h.Break(sim.AgentDead)
		w.Await("the host is clean", 14*time.Minute, h.Clean)
		require.Contains(t, h.Condition(v1alpha1.ConditionReplacement).Message, "to change taints")
	})
}

func TestAgent_TakesOverFromALostManagementCluster(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		require.NoError(t, w.Child.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{
			Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName("ws-1"), Labels: map[string]string{reclaim.LabelProjectedBy: "lost"},
		}}))
		h := w.Lent("ws-1")
		mark := func(n *corev1.Node) { n.Annotations[reclaim.LabelProjectedBy] = "lost" }
		marked := func() bool { return h.Node().Annotations[reclaim.LabelProjectedBy] == "lost" }

		w.StopController()
		h.EditNode(mark)
		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.KillIfCommands = []string{"blender"} })
		w.StartController(sim.Flags{})
		w.Pass(30 * time.Second)
		require.False(t, marked())
		require.Contains(t, h.AgentConfig().Data[reclaim.ConfigKey], "blender")

		h.EditNode(mark) // the other controller is not lost after all
		w.Always("the controller yields", 4*time.Minute, marked)
		require.Equal(t, v1alpha1.ReasonNotOurs, h.Condition(v1alpha1.ConditionAgentReady).Reason)
		w.Await("it takes the Node over again", 2*time.Minute, func() bool { return !marked() })
	})
}
