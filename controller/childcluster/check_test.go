package childcluster

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
)

// After a restore the API server accepts a watch from a resourceVersion that it has not reached,
// and sends nothing.
func TestReconcile_ConnectsAgainAfterRestore(t *testing.T) {
	for version, restored := range map[string]bool{"1": false, "1000": true} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			server := newAPIServer(t, node("ws-1"))
			f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
			queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[ctrl.Request]())
			defer queue.ShutDown()
			require.NoError(t, f.enqueueRechecks(t.Context(), queue))
			seen := make(chan struct{}, 10)
			require.NoError(t, f.Cache.OnNode(t.Context(), func(ClusterKey, *Node, *Node) { seen <- struct{}{} }))
			f.reconcile(t, "child")
			before, _ := f.Cache.Get(keyOf("child"))
			<-seen
			later := node("ws-2")
			later.ResourceVersion = version
			server.events <- later
			<-seen

			server.CloseClientConnections() // its lists have the resourceVersion 1
			require.Eventually(t, func() bool { return queue.Len() > 0 }, waitTimeout, poll, "no check is requested")
			f.reconcile(t, "child")
			after, err := f.Cache.Get(keyOf("child"))
			require.NoError(t, err)
			require.Equal(t, restored, before != after)
		})
	}
}
