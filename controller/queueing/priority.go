// Package queueing adds ScheduledMachines to work queues, in the order of spec.priority, when they,
// their Nodes or the connections to their child clusters change.
package queueing

import (
	"context"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// defaultPriority is the CRD's default, for objects that were stored before the field existed.
const defaultPriority = 50

// PriorityOf returns the priority of a ScheduledMachine for a queue.
func PriorityOf(sm *v1beta1.ScheduledMachine) int {
	if sm.Spec.Priority == nil {
		return defaultPriority
	}
	return int(*sm.Spec.Priority)
}

// Queue is the work queue of a controller.
type Queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Enqueue adds a ScheduledMachine to a queue with its priority. If it is queued already, the higher
// priority counts.
func Enqueue(queue Queue, sm *v1beta1.ScheduledMachine) {
	EnqueueName(queue, client.ObjectKeyFromObject(sm), PriorityOf(sm))
}

// EnqueueName is Enqueue for a ScheduledMachine of which name and priority are known.
func EnqueueName(queue Queue, name client.ObjectKey, priority int) {
	request := reconcile.Request{NamespacedName: name}
	ordered, ok := queue.(priorityqueue.PriorityQueue[reconcile.Request])
	if !ok {
		queue.Add(request)
		return
	}
	ordered.AddWithOpts(priorityqueue.AddOpts{Priority: &priority}, request)
}

// PriorityHandler enqueues each ScheduledMachine that changes with its priority.
func PriorityHandler() handler.EventHandler {
	add := func(queue Queue, object client.Object) {
		if sm, ok := object.(*v1beta1.ScheduledMachine); ok {
			Enqueue(queue, sm)
		}
	}
	return handler.Funcs{
		CreateFunc:  func(_ context.Context, e event.CreateEvent, queue Queue) { add(queue, e.Object) },
		UpdateFunc:  func(_ context.Context, e event.UpdateEvent, queue Queue) { add(queue, e.ObjectNew) },
		DeleteFunc:  func(_ context.Context, e event.DeleteEvent, queue Queue) { add(queue, e.Object) },
		GenericFunc: func(_ context.Context, e event.GenericEvent, queue Queue) { add(queue, e.Object) },
	}
}
