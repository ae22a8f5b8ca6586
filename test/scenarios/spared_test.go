package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestStray_SparesAForeignNodeWithTheSameName(t *testing.T) {
	withDesk(t, func(_ *testing.T, d desk) {
		d.w.Allow(sim.RuleCleanBoot)
		byHand, lent := d.add(specClosed), d.other("ws-2").add(specClosed)
		byHand.register(&corev1.Node{})
		theirs := &corev1.Node{}
		theirs.Labels = map[string]string{childcluster.MachineNameLabel: lent.Name}
		theirs.Annotations = map[string]string{v1alpha1.LentToAnnotation: "team-b/" + sim.ClusterName}
		lent.register(theirs)
		d.w.Always("both Nodes stay", 20*time.Minute, func() bool { return !byHand.nodeGone() && !lent.nodeGone() })
	})
}

func TestStray_SparesTheNodeOfAnotherManagementCluster(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d desk) {
		asked := func(n *corev1.Node) bool { return n.Annotations[v1alpha1.UnclaimedAnnotation] != "" }
		other, node := d.other("theirs"), &corev1.Node{}
		node.Annotations = map[string]string{v1alpha1.LentToAnnotation: d.Node().Annotations[v1alpha1.LentToAnnotation]}
		other.register(node)
		d.w.Pass(2 * time.Minute)
		other.EditNode(func(n *corev1.Node) { delete(n.Annotations, v1alpha1.UnclaimedAnnotation) })
		d.w.Always("the Node stays", 20*time.Minute, func() bool { return !other.nodeGone() && !asked(other.Node()) })

		d.annotateNode(v1alpha1.UnclaimedAnnotation, "true")
		d.await("this controller claims its own Node", func() bool { return !asked(d.Node()) })
	})
}

func TestReplacement_SparesAnAgentThatArmedWhileTheControllerWasDown(t *testing.T) {
	withDesk(t, func(t *testing.T, d desk) {
		d.add("").awaitCondition("AwaitingNode=True/AgentNotArmed", "")
		d.w.Pass(3 * time.Second)
		d.w.StopController()
		d.w.Pass(time.Hour)
		require.True(t, d.Armed())
		d.w.StartController(sim.Flags{})
		d.AwaitLent(5 * time.Minute)
		require.Equal(t, 1, d.Joins())
	})
}

func TestReplacement_SparesASlowSetUp(t *testing.T) {
	withDesk(t, func(t *testing.T, d desk) {
		d.SetUpTime = 25 * time.Minute
		d.add("").AwaitLent(30 * time.Minute)
		require.Equal(t, 1, d.Joins())
	})
}

func TestReplacement_SparesAMachineWhoseProviderIDIsCopied(t *testing.T) {
	withDesk(t, func(_ *testing.T, d desk) {
		for _, name := range []string{"twin-1", "twin-2"} {
			d.other(name).register(&corev1.Node{Spec: corev1.NodeSpec{ProviderID: "remote-machine://ws-1:22"}})
		}
		d.add("").await("the Node takes pods", d.Schedulable)
		d.w.Always("the Node takes pods", 30*time.Minute, d.Schedulable)
		d.Break(sim.AgentDead)
		d.w.Await("the host is clean", 20*time.Minute, d.Clean)
	})
}

func TestDrain_IsNotCutShortByANewList(t *testing.T) {
	for _, list := range []string{`"killIfCommands":["idea"`, `"killIfCommands":["idea",""`} { // the second keeps AgentReady False
		withLent(t, `"nodeDrainTimeout":"2h",`+list+`]`, func(_ *testing.T, d desk) {
			d.beginDrain()
			d.w.Pass(11 * time.Minute)
			d.w.Intercept(func(r sim.Request) (a sim.Answer) {
				if r.Kind.Kind == "ConfigMap" {
					a.Delay = time.Second
				}
				return a
			})
			d.spec(list + `,"blender"]`)
			d.w.Always("the pods run", time.Minute, func() bool { return d.Containers() == d.Capacity })
		})
	}
}
