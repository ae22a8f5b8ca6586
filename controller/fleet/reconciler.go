// Package fleet collects the facts about all machines of a child cluster, has package repair decide
// on them, and keeps the decisions for package scheduledmachine.
//
// It writes nothing. All facts are stored in the API servers, so a new leader decides as the last one
// did.
package fleet

import (
	"cmp"
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/queueing"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/controller/setup"
)

const (
	// batchDelay is how long changes are collected. So a cluster is read at most that often, however many
	// of its machines change.
	batchDelay = 2 * time.Second
	// workers is the number of clusters that are read at the same time. A slow one blocks a worker.
	workers = 16
)

// Reconciler keeps the repair plan of each child cluster current.
type Reconciler struct {
	// Client reads from the informer cache.
	Client   client.Reader
	Children *childcluster.Cache
	// Now is the clock.
	Now func() time.Time

	mu       sync.Mutex
	clusters map[childcluster.ClusterKey]*cluster
	// machines is the queue of the reconciler that applies the decisions.
	machines queueing.Queue
}

// cluster is the result of the last reconcile. It is not modified.
type cluster struct {
	// connected is when this process first read the cluster.
	connected time.Time
	installer installer
	decisions map[string]decision
}

// decision is a repair.Decision, and the Machine and attempt that it was made for.
type decision struct {
	repair.Decision
	subject subject
}

type subject struct {
	machine  types.UID
	attempts int32
}

func subjectOf(status *v1beta1.ScheduledMachineStatus) (s subject) {
	if status.MachineRef != nil {
		s.machine = status.MachineRef.UID
	}
	if status.Replacement != nil {
		s.attempts = status.Replacement.Attempts
	}
	return s
}

// Decision returns what happens to a machine. ok is false while its child cluster is not connected.
func (r *Reconciler) Decision(sm *v1beta1.ScheduledMachine) (_ repair.Decision, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, ok := r.clusters[childcluster.Key(sm)]
	if !ok || c.decisions[sm.Name].subject != subjectOf(&sm.Status) {
		return repair.Decision{}, ok
	}
	return c.decisions[sm.Name].Decision, true
}

// Source enqueues the ScheduledMachines whose decision has changed.
func (r *Reconciler) Source() source.Source {
	return source.Func(func(_ context.Context, queue queueing.Queue) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.machines = queue
		return nil
	})
}

// Controller describes the controller.
func (r *Reconciler) Controller() setup.Controller {
	changed := func(queue queueing.Queue, object client.Object) {
		if sm, ok := object.(*v1beta1.ScheduledMachine); ok {
			enqueue(queue, childcluster.Key(sm))
		}
	}
	return setup.Controller{
		Name:       "fleet",
		Reconciler: r,
		Watches: []setup.Watch{{Object: &v1beta1.ScheduledMachine{}, Handler: handler.Funcs{
			CreateFunc: func(_ context.Context, e event.CreateEvent, queue queueing.Queue) { changed(queue, e.Object) },
			UpdateFunc: func(_ context.Context, e event.UpdateEvent, queue queueing.Queue) { changed(queue, e.ObjectNew) },
			DeleteFunc: func(_ context.Context, e event.DeleteEvent, queue queueing.Queue) { changed(queue, e.Object) },
		}}},
		Sources: []source.Source{source.Func(r.watchChildren)},
		Options: controller.Options{MaxConcurrentReconciles: workers},
	}
}

func (r *Reconciler) watchChildren(ctx context.Context, queue queueing.Queue) error {
	r.Children.OnConnection(func(key childcluster.ClusterKey) { enqueue(queue, key) })
	return r.Children.OnNode(ctx, func(key childcluster.ClusterKey, old, node *childcluster.Node) {
		if old == nil || node == nil || healthOf(old) != healthOf(node) {
			enqueue(queue, key)
		}
	})
}

func healthOf(n *childcluster.Node) [5]bool {
	return [5]bool{n.Ready, n.Silent, n.NotArmed, n.OutOfService, n.Unschedulable}
}

func enqueue(queue queueing.Queue, key childcluster.ClusterKey) {
	queue.AddAfter(ctrl.Request{NamespacedName: types.NamespacedName(key)}, batchDelay)
}

// Reconcile decides on the machines of one child cluster. Without a connection there is no plan,
// because a new Machine could not join.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	key, now := childcluster.ClusterKey(request.NamespacedName), r.Now()
	machines, err := childcluster.MachinesOf(ctx, r.Client, key)
	if err != nil {
		return ctrl.Result{}, err
	}
	child, _ := r.Children.Get(key) // the condition ChildClusterReachable has the error
	if child == nil || len(machines) == 0 {
		r.forget(key)
		return ctrl.Result{}, nil
	}
	next := r.last(key, now)
	facts, err := r.collect(ctx, child, machines, next.connected)
	if err != nil {
		return ctrl.Result{}, err
	}
	next.installer = next.installer.update(ctx, child, facts, now)
	plan := repair.Decide(next.installer.complete(facts, machines), now)
	r.publish(key, next, machines, plan)
	return ctrl.Result{RequeueAfter: until(now, next.installer.expires, plan.Next)}, nil
}

// until returns the time until the first of the times that is in the future, or 0.
func until(now time.Time, times ...time.Time) (first time.Duration) {
	for _, t := range times {
		if d := t.Sub(now); d > 0 {
			first = min(d, cmp.Or(first, d))
		}
	}
	return first
}

func (r *Reconciler) forget(key childcluster.ClusterKey) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.clusters, key)
}

func (r *Reconciler) last(key childcluster.ClusterKey, now time.Time) cluster {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c, ok := r.clusters[key]; ok {
		return *c
	}
	return cluster{connected: now}
}

// publish stores a plan, and enqueues the machines for which it differs from the last one.
func (r *Reconciler) publish(key childcluster.ClusterKey, c cluster, machines []*v1beta1.ScheduledMachine, plan repair.Plan) {
	r.mu.Lock()
	defer r.mu.Unlock()
	before, first := c.decisions, c.decisions == nil
	c.decisions = make(map[string]decision, len(plan.Decisions))
	for _, sm := range machines {
		if d, ok := plan.Decisions[sm.Name]; ok {
			c.decisions[sm.Name] = decision{d, subjectOf(&sm.Status)}
		}
		changed := c.decisions[sm.Name] != before[sm.Name]
		mayBeOutdated := first && condition(sm, v1beta1.ConditionSharedOutage) != nil
		if due := changed || mayBeOutdated; due && r.machines != nil {
			queueing.Enqueue(r.machines, sm)
		}
	}
	if r.clusters == nil {
		r.clusters = map[childcluster.ClusterKey]*cluster{}
	}
	r.clusters[key] = &c
}
