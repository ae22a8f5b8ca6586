package scenarios

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestStray_SparesAForeignNodeWithTheSameName(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		byHand, lent := d.add(specClosed), d.other("ws-2").add(specClosed)
		byHand.register(&corev1.Node{})
		theirs := &corev1.Node{}
		theirs.Labels = map[string]string{childcluster.MachineNameLabel: lent.Name}
		theirs.Annotations = map[string]string{v1beta1.LentToAnnotation: "team-b/" + sim.ClusterName}
		lent.register(theirs)
		d.w.Always("both Nodes stay", 20*time.Minute, func() bool { return !byHand.nodeGone() && !lent.nodeGone() })
	})
}

func TestStray_SparesTheNodeOfAnotherManagementCluster(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		asked := func(n *corev1.Node) bool { return n.Annotations[v1beta1.UnclaimedAnnotation] != "" }
		other, node := d.other("theirs"), &corev1.Node{}
		node.Annotations = map[string]string{v1beta1.LentToAnnotation: d.Node().Annotations[v1beta1.LentToAnnotation]}
		other.register(node)
		d.w.Pass(2 * time.Minute)
		other.EditNode(func(n *corev1.Node) { delete(n.Annotations, v1beta1.UnclaimedAnnotation) })
		d.w.Always("the Node stays", 20*time.Minute, func() bool { return !other.nodeGone() && !asked(other.Node()) })

		d.annotateNode(v1beta1.UnclaimedAnnotation, "true")
		d.await("this controller claims its own Node", func() bool { return !asked(d.Node()) })
	})
}

func TestReplacement_SparesAMachineWhoseProviderIDIsCopied(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.copyProviderID()
		d.add("").await("the Node takes pods", d.Schedulable)
		d.w.Always("the Node takes pods", 30*time.Minute, d.Schedulable)
		d.Break(sim.AgentDead)
		d.w.Await("the host is clean", 24*time.Minute, d.Clean)
	})
}

func TestDrain_IsNotCutShortByANewList(t *testing.T) {
	for _, list := range []string{`"killIfCommands":["idea"`, `"killIfCommands":["idea",""`} { // the second keeps AgentReady False
		withLent(t, `"nodeDrainTimeout":"2h"`, func(_ *testing.T, d hostFixture) {
			d.spec(list + `]`) // with an invalid entry, the host would not have joined
			d.beginDrain()
			d.w.Pass(11 * time.Minute)
			d.answer("patch ConfigMap", sim.Answer{Delay: time.Second})
			d.spec(list + `,"blender"]`)
			d.w.Always("the pods run", time.Minute, func() bool { return d.Containers() == d.Capacity })
		})
	}
}

func TestOrphan_IsDeletedWhenItsClusterIsBack(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.ChildDown()
		d.w.Pass(time.Minute)
		d.spec(specKill)
		d.w.Await("the Machine is gone", time.Minute, func() bool { return d.Machine() == nil && d.Node() != nil })
		d.w.ChildUp()
		d.w.Await("the Node and its pods are gone", 2*time.Minute, func() bool { return d.nodeGone() && len(d.Pods()) == 0 })
	})
}
