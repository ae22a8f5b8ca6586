package agentconfig

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func TestNodeMatters_DropsHeartbeats(t *testing.T) {
	matters := func(old, node *corev1.Node) bool {
		return nodeMatters(childcluster.NodeOf(old), childcluster.NodeOf(node))
	}
	beat := labelled("ws-1", func(n *corev1.Node) { n.Status.Conditions[0].LastHeartbeatTime = metav1.NewTime(time.Unix(1, 0)) })
	require.False(t, matters(labelled("ws-1"), beat))
	renewed := func(at string) *corev1.Node {
		return labelled("ws-1", annotated(reclaim.AnnotationAgentState, `{"state":"armed","renewedAt":"`+at+`"}`))
	}
	require.False(t, matters(renewed("1"), renewed("2")))
	require.True(t, matters(renewed(""), renewed("2")), "the state of an updated agent can expire")
	for name, node := range map[string]*corev1.Node{
		"gone":       nil,
		"replaced":   labelled("ws-1", func(n *corev1.Node) { n.UID = "another" }),
		"silent":     labelled("ws-1", notReporting),
		"state":      labelled("ws-1", annotated(reclaim.AnnotationAgentState, "{}")),
		"mark":       labelled("ws-1", markedBy("another")),
		"label":      labelled("ws-1", label("never")),
		"label gone": nodeNamed("ws-1", markedBy(ownerID)),
	} {
		require.True(t, matters(labelled("ws-1"), node), name)
	}
	require.True(t, matters(nil, labelled("ws-1")), "came")
}

// countingQueue counts the enqueued requests.
type countingQueue struct {
	queue
	added int
}

func (q *countingQueue) AddAfter(reconcile.Request, time.Duration) { q.added++ }

// A removal changes the Node, the Machine and the status several times, and a hundred removals can
// run at once.
func TestWatches_RemovalEnqueuesTheClusterOnlyAtItsEnd(t *testing.T) {
	f, q := newFixture(t, machineNamed("ws-1", "java")), &countingQueue{}
	require.NoError(t, f.watchChildren(t.Context(), q))
	node := nodeNamed("ws-1")
	machine := capi.Machine(machineNamed("ws-1"))
	change := func() (added int) {
		before := q.added
		f.children.NodeChanged(childKey("child"), node, nil)
		enqueueCluster(f.clusterOfMachine).Delete(t.Context(), event.DeleteEvent{Object: machine}, q)
		return q.added - before
	}
	require.Equal(t, 2, change())
	f.update("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Status.Reclaim = &v1beta1.ReclaimStatus{} })
	require.Zero(t, change())

	idle, removed := machineNamed("ws-1"), machineNamed("ws-1")
	removed.Status.Reclaim = &v1beta1.ReclaimStatus{}
	require.False(t, machineMatters(event.UpdateEvent{ObjectOld: idle, ObjectNew: removed}))
	require.False(t, machineMatters(event.UpdateEvent{ObjectOld: removed, ObjectNew: removed}))
	require.True(t, machineMatters(event.UpdateEvent{ObjectOld: removed, ObjectNew: idle}))
}
