package scenarios

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim"
)

func withAgentCheck(value string) sim.Edit {
	return func(sm *v1beta1.ScheduledMachine) {
		metav1.SetMetaDataAnnotation(&sm.ObjectMeta, v1beta1.AgentCheckAnnotation, value)
	}
}

func TestNoAgent_NoPodsUntilTheImageCanBePulled(t *testing.T) {
	each(t, map[string]string{
		"the Node registers with the taint": `{"useSystemHostname":true}`,
		"the controller adds the taint":     `{"args":["--profile=gpu"]}`,
	}, func(t *testing.T, d hostFixture, _ string, bootstrap string) {
		d.w.Add(d.Name, withAgentCheck("of"), func(sm *v1beta1.ScheduledMachine) { sm.Spec.BootstrapSpec.Spec.Raw = []byte(bootstrap) })
		d.Break(sim.NoAgentImage)
		d.w.Pass(5 * time.Second)
		d.w.Lag("Machine", time.Minute) // with its nodeRef
		d.w.Always("the Node has no pods", 9*time.Minute, func() bool { return len(d.Pods()) == 0 })
		d.w.Lag("Machine", 0)
		require.Contains(t, d.SM().Status.Message, "no armed agent")
		require.True(t, metrics.MachineOf(&d.SM().Status).Unarmed)
		require.Contains(t, d.Condition(v1beta1.ConditionAgentReady).Message, `ignored, because it is "of"`)

		d.w.KillLeader()
		d.w.Await("the host is clean", 3*time.Minute, d.Clean)
		d.AwaitPhase(v1beta1.PhasePending, time.Minute)
		require.Contains(t, d.SM().Status.Message, "can pull its image")
		require.Equal(t, 1.0, d.w.Metric("fivespot_replacements_total", "reason=AgentNotArmed"))
		require.True(t, metrics.MachineOf(&d.SM().Status).Broken)
		d.Repair(sim.NoAgentImage)
		d.AwaitLent(6 * time.Minute)
		require.Equal(t, metrics.Machine{Phase: v1beta1.PhaseActive, Scheduled: true}, metrics.MachineOf(&d.SM().Status))
	})
}

func TestNoAgent_NoPodsWhileTheControllerIsDown(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.w.Add(d.Name)
		d.await("the Machine exists", func() bool { return d.Machine() != nil })
		d.w.StopController()
		d.w.Always("the Node has no pods", time.Hour, func() bool { return len(d.Pods()) == 0 })
		d.w.StartController(sim.Flags{})
		d.AwaitLent(time.Minute)
	})
}

func TestNoAgent_OptOutsKeepTheMachine(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"shell tool": func(d hostFixture) { d.Edit(withAgentCheck(` "Off" `)) },
		"empty list": func(d hostFixture) { d.spec(specNoAgent) },
		"label":      func(d hostFixture) { d.EditNode(func(n *corev1.Node) { n.Labels[reclaim.LabelAgent] = "never" }) },
		"own list":   func(d hostFixture) { d.Edit(withAgentCheck("own-list")) },
	}, func(t *testing.T, d hostFixture, _ string, optOut func(hostFixture)) {
		d.w.Add(d.Name, withAgentCheck("current-list"))
		d.Break(sim.NoAgentImage)
		d.w.Pass(time.Minute)
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another"}`)
		d.w.Pass(time.Minute)
		require.False(t, d.Schedulable())
		optOut(d)
		d.w.Await("the Node takes pods", 5*time.Second, d.Schedulable)
		d.w.Always("the Node takes pods", time.Hour, d.Schedulable)
	})
}

func TestNoAgent_OwnListCountsUnlikeAnOutdatedOne(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.Break(sim.AgentDead)
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"1"}`)
		d.await("the Node is tainted", func() bool { return !d.Schedulable() })
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"2","ownList":true}`)
		d.await("the Node takes pods", d.Schedulable)
		d.awaitCondition("AgentReady=True/Armed", "own list")
	})
}

func TestNoAgent_ClusterWithoutInstallerGetsNoPods(t *testing.T) {
	each(t, map[string]string{"by default": "", "with auto": "auto", "with an unknown value": "lax"}, func(t *testing.T, d hostFixture, _ string, check string) {
		d.w.DeleteInstaller(d.Host)
		d.w.Add(d.Name, withAgentCheck(check))
		d.await("the Node exists", func() bool { return !d.nodeGone() })
		d.awaitCondition("AgentReady=False/Installing", "has no DaemonSet 5spot-reclaim-agent")
		require.Equal(t, check == "lax", strings.Contains(d.Condition(v1beta1.ConditionAgentReady).Message, "is ignored"))
		d.w.Always("the Node has no pods", 5*time.Minute, func() bool { return len(d.Pods()) == 0 })
		require.Contains(t, d.SM().Status.Message, "install-child.yaml")
		d.w.Always("the next Nodes have no pods", time.Hour, func() bool { return len(d.Pods()) == 0 })
		d.Edit(withAgentCheck("off"))
		d.w.Await("the Node takes pods", 5*time.Minute, d.Schedulable)
	})
}

func TestNoAgent_ShellToolNeedsNoInstaller(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.DeleteInstaller(d.Host)
		d.add("").await("the Node exists", func() bool { return !d.nodeGone() })
		d.awaitCondition("AgentReady=False/Installing", "has no DaemonSet")
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"1","ownList":true}`)
		d.await("the Node takes pods", d.Schedulable)
		d.awaitCondition("AgentReady=True/Armed", "own list")
		require.NotContains(t, d.Condition(v1beta1.ConditionAgentReady).Message, "DaemonSet")
	})
}

func TestNoAgent_LostInstallerEndsThePods(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.DeleteInstaller(d.Host)
		d.w.Await("the Node is gone", 12*time.Minute, d.nodeGone)
		d.w.Await("it has another Node", time.Hour, func() bool { return !d.nodeGone() })
		d.awaitCondition("AgentReady=False/Installing", "has no DaemonSet")
		d.w.Always("it has no pods", time.Hour, func() bool { return len(d.Pods()) == 0 })
	})
}

func TestNoAgent_OptOutEndsTheBackoff(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Break(sim.NoAgentImage)
		d.add("").w.Pass(11 * time.Minute)
		d.awaitCondition("Replacement=True/BackingOff", "agent-check")
		d.Edit(withAgentCheck("off"))
		d.AwaitLent(time.Minute)
	})
}

func TestNoAgent_DeadAgentLosesItsMachine(t *testing.T) {
	withLent(t, `"gracefulShutdownTimeout":"1h","nodeDrainTimeout":"0s"`, func(t *testing.T, d hostFixture) {
		version := d.SM().ResourceVersion
		d.w.Always("renewals change nothing", 10*time.Minute, func() bool { return d.Schedulable() && d.SM().ResourceVersion == version })
		own := corev1.Taint{Key: "team", Effect: corev1.TaintEffectPreferNoSchedule}
		d.EditNode(func(n *corev1.Node) { n.Spec.Taints = []corev1.Taint{own} })

		d.Break(sim.AgentDead)
		d.Break(sim.PodsStuck)
		tainted := func() bool { return childcluster.NodeOf(d.Node()).NotArmed }
		d.w.Await("the Node is tainted", 371*time.Second, tainted)
		require.Contains(t, d.Node().Spec.Taints, own)
		d.w.KillLeader()
		d.w.Always("the Node is tainted", 5*time.Minute, tainted)
		require.Equal(t, v1beta1.ReasonSilent, d.Condition(v1beta1.ConditionAgentReady).Reason)
		d.Break(sim.NotReady)
		d.w.Pass(time.Minute)
		d.Repair(sim.NotReady)
		d.w.Await("no container runs", 5*time.Minute+10*time.Second, func() bool { return d.Containers() == 0 })
	})
}

func TestNoAgent_EndsALongGracePeriod(t *testing.T) {
	withLent(t, `"gracefulShutdownTimeout":"24h"`, func(_ *testing.T, d hostFixture) {
		d.spec(specDisabled)
		d.Break(sim.AgentDead)
		d.w.Await("the host is clean", 17*time.Minute, d.Clean)
	})
}

func TestNoAgent_RejectedTaintRemovesTheMachine(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.forbid("patch Node")
		d.Break(sim.AgentDead)
		d.w.Await("the host is clean", 18*time.Minute, d.Clean)
		require.Contains(t, d.Condition(v1beta1.ConditionReplacement).Message, "to change taints")
	})
}

func TestAgent_TakesOverFromALostManagementCluster(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		require.NoError(t, d.w.Child.Create(t.Context(), &corev1.ConfigMap{
			Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName("ws-1"), Labels: map[string]string{reclaim.LabelProjectedBy: "lost"},
		}))
		d.w.Lent(d.Name)
		mark := func(n *corev1.Node) { n.Annotations[reclaim.LabelProjectedBy] = "lost" }
		marked := func() bool { return d.Node().Annotations[reclaim.LabelProjectedBy] == "lost" }

		d.w.StopController()
		d.EditNode(mark)
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = []string{"blender"} })
		d.w.StartController(sim.Flags{})
		d.w.Pass(30 * time.Second)
		require.False(t, marked())
		require.Contains(t, d.AgentConfig().Data[reclaim.ConfigKey], "blender")

		d.EditNode(mark) // the other controller is not lost after all
		d.w.Always("the controller yields", 4*time.Minute, marked)
		require.Equal(t, v1beta1.ReasonNotOurs, d.Condition(v1beta1.ConditionAgentReady).Reason)
		d.w.Await("it takes the Node over again", 2*time.Minute, func() bool { return !marked() })
	})
}
