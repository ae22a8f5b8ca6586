package emergency

import (
	"context"

	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

// requestPriority is added to spec.priority, which is at most 255, for reconciles that a Node's
// request triggers.
const requestPriority = 1000

// urgent returns a source whose reconciles have priority over all others.
func urgent(nodes source.Source) source.Source {
	return source.Func(func(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
		if ordered, ok := queue.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
			queue = urgentQueue{ordered}
		}
		return nodes.Start(ctx, queue)
	})
}

// enqueueAll enqueues every ScheduledMachine when this replica starts to handle emergencies.
func (r *Reconciler) enqueueAll(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	if r.Duty == nil {
		return nil
	}
	r.Duty.OnActive(func() {
		var all v1beta1.ScheduledMachineList
		if err := r.Client.List(ctx, &all, client.UnsafeDisableDeepCopy); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Listing the ScheduledMachines to take over failed")
		}
		for i := range all.Items {
			queueing.Enqueue(queue, &all.Items[i])
		}
	})
	return nil
}

type urgentQueue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
}

// AddWithOpts implements priorityqueue.PriorityQueue.
func (q urgentQueue) AddWithOpts(o priorityqueue.AddOpts, requests ...reconcile.Request) {
	raised := requestPriority
	if o.Priority != nil {
		raised += *o.Priority
	}
	o.Priority = &raised
	q.PriorityQueue.AddWithOpts(o, requests...)
}
