// Package orphan deletes lent Nodes that have no Machine. Otherwise pods would run on the owner's
// workstation outside the schedule and without an agent. The host then cleans itself.
//
//	the Node                                                       is deleted
//	requests its removal                                           at once
//	belongs to a ScheduledMachine: its host was off while the      at once
//	Machine was deleted, and has registered again at boot
//	has only its marks: a restored backup lacks the Machine        five minutes after an announcement
//
// A Node whose Machine has no ScheduledMachine is deleted here only if it requests that.
//
// A Node that package emergency is removing is left to it for up to ten seconds.
//
// A Node can forge the annotation and the label by which it counts as lent, so nothing but that Node
// and its pods is deleted. The package also reports requests that no removal follows.
package orphan

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/queueing"
	"5spot.finos.org/node-reclaim/controller/setup"
)

const (
	// batchDelay is the time from a change until the Nodes of its cluster are checked. An ordinary
	// removal has deleted its Node by then.
	batchDelay = 500 * time.Millisecond
	// checkInterval is the requeue interval for an orphan that cannot be deleted yet.
	checkInterval = 30 * time.Second
	// workers is the number of child clusters that are checked at the same time.
	workers          = 16
	reconcileTimeout = 30 * time.Second
)

// Reconciler checks all Nodes of a child cluster.
type Reconciler struct {
	// Client reads from the manager's cache; Live reads from the API server.
	Client   client.Client
	Live     client.Reader
	Children *childcluster.Cache
	// Suspended keeps requests pending.
	Suspended bool
	Metrics   *metrics.Metrics
	Now       func() time.Time

	// last has the sightings of each child cluster that has any.
	last sync.Map
}

// sightings is what the previous check of a child cluster has found.
type sightings struct {
	orphans map[types.UID]*orphan
	// requested has the time at which each request was first seen. waiting is the number of those that
	// are older than waitingDelay.
	requested map[types.UID]time.Time
	waiting   int
}

// Controller describes the controller. Its requests name child clusters.
func (r *Reconciler) Controller() setup.Controller {
	enqueue := func(queue queueing.Queue, key childcluster.ClusterKey) {
		queue.AddAfter(ctrl.Request{NamespacedName: types.NamespacedName(key)}, batchDelay)
	}
	machineGone := handler.Funcs{DeleteFunc: func(ctx context.Context, e event.DeleteEvent, queue queueing.Queue) {
		for _, key := range r.connectionsOf(ctx, e.Object) {
			enqueue(queue, key)
		}
	}}
	children := source.Func(func(ctx context.Context, queue queueing.Queue) error {
		r.Children.OnConnection(func(key childcluster.ClusterKey) { enqueue(queue, key) })
		return r.Children.OnNode(ctx, func(key childcluster.ClusterKey, old, node *childcluster.Node) {
			if emergency.RequestChanged(old, node) {
				enqueue(queue, key)
			}
		})
	})
	return setup.Controller{
		Name:       "nodes",
		Reconciler: r.Metrics.Reconciler("nodes", r),
		Watches:    []setup.Watch{{Object: capi.EmptyMachine(), Handler: machineGone}},
		Sources:    []source.Source{children},
		Options: controller.Options{
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](batchDelay, waitingDelay),
		},
	}
}

// connectionsOf returns the connection of a Machine's ScheduledMachine or, if that is gone, all
// connections to its Cluster.
func (r *Reconciler) connectionsOf(ctx context.Context, machine client.Object) []childcluster.ClusterKey {
	keys := []childcluster.ClusterKey{{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[capi.ClusterNameLabel]}}
	sm := &v1beta1.ScheduledMachine{}
	if r.Client.Get(ctx, client.ObjectKeyFromObject(machine), sm, client.UnsafeDisableDeepCopy) == nil && sm.Spec.ClusterName == keys[0].Name {
		return []childcluster.ClusterKey{childcluster.Key(sm)}
	}
	siblings, _ := childcluster.SiblingsOf(ctx, r.Client, keys[0]) // a synced cache does not fail
	for _, sibling := range siblings {
		keys = append(keys, childcluster.Key(sibling))
	}
	return keys
}

// Reconcile checks the Nodes of one child cluster. It only reads informer caches unless it finds
// something.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	key := childcluster.ClusterKey(req.NamespacedName)
	stored, _ := r.last.LoadAndDelete(key)
	seen, _ := stored.(sightings)
	before := seen.waiting
	err := r.check(ctx, key, &seen)
	r.Metrics.AddWaiting(seen.waiting - before)
	if len(seen.requested)+len(seen.orphans) == 0 {
		return ctrl.Result{}, err
	}
	r.last.Store(key, seen)
	switch {
	case err != nil:
		return ctrl.Result{}, err
	case len(seen.requested) > seen.waiting || slices.ContainsFunc(slices.Collect(maps.Values(seen.orphans)), (*orphan).isDueSoon):
		return ctrl.Result{RequeueAfter: time.Second}, nil
	}
	return ctrl.Result{RequeueAfter: checkInterval}, nil
}

func (r *Reconciler) check(ctx context.Context, key childcluster.ClusterKey, seen *sightings) error {
	child, _ := r.Children.Get(key)
	if child == nil {
		*seen = sightings{}
		return nil
	}
	nodes, err := child.Nodes(ctx)
	if err != nil {
		return err
	}
	return errors.Join(r.freeOrphans(ctx, key, child, nodes, seen), r.reportWaiting(ctx, key, nodes, seen))
}
