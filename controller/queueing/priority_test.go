package queueing_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

func TestEnqueue_OrdersByPriority(t *testing.T) {
	queue := priorityqueue.New[reconcile.Request]("test")
	defer queue.ShutDown()
	for name, of := range map[string]int32{"spare": 0, "build": 50, "gpu": 100, "desk": 49} {
		queueing.Enqueue(queue, machine(name, &of))
	}
	queueing.PriorityHandler().Create(t.Context(), event.CreateEvent{Object: machine("old", nil)}, queue)
	low := int32(1)
	queueing.Enqueue(queue, machine("gpu", &low)) // no effect, because it is queued with priority 100
	require.Eventually(t, func() bool { return queue.Len() == 5 }, waitTimeout, poll)
	var order []string
	for range 5 {
		request, of, _ := queue.GetWithPriority()
		if of != 50 {
			order = append(order, request.Name)
		}
	}
	require.Equal(t, []string{"gpu", "desk", "spare"}, order)
}

const (
	waitTimeout = time.Minute
	poll        = time.Millisecond
)

func machine(name string, of *int32) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{}
	sm.Name, sm.Spec.Priority = name, of
	return sm
}
