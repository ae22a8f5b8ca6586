package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

type fakeDuty struct {
	active   bool
	onActive func()
}

func (d *fakeDuty) Active() bool         { return d.active }
func (d *fakeDuty) OnActive(call func()) { d.onActive = call }

func TestStandby_TakesOverWaitingRequest(t *testing.T) {
	f, duty := newFixture(t), &fakeDuty{}
	r := f.reconciler()
	r.Duty = duty
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	defer queue.ShutDown()
	require.NoError(t, r.enqueueAll(t.Context(), queue))
	f.reconcile(r)
	require.Empty(t, f.writes, "the leader is alive")

	duty.active = true
	duty.onActive()
	require.Equal(t, 1, queue.Len())
	f.reconcile(r)
	require.False(t, exists(t, f.child, f.node))
}

func TestUrgentQueue_PutsRequestsAboveEverySpecPriority(t *testing.T) {
	queue := priorityqueue.New[reconcile.Request]("")
	defer queue.ShutDown()
	urgentQueue{queue}.AddWithOpts(priorityqueue.AddOpts{Priority: new(0)}, reconcile.Request{})
	_, priority, _ := queue.GetWithPriority()
	require.Greater(t, priority, 100)
}
