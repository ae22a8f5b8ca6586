package emergency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/queueing"
	"5spot.finos.org/node-reclaim/controller/setup"
)

const (
	// sweepDelay is the time from a change until the Nodes of its cluster are checked. An ordinary
	// removal has deleted its Node by then.
	sweepDelay = 500 * time.Millisecond
	// sweepWorkers is the number of child clusters that are checked at the same time.
	sweepWorkers = 16
)

// sweeper checks all Nodes of a child cluster for what no ScheduledMachine handles: lent Nodes
// without a Machine, and requests that wait.
type sweeper struct {
	*Reconciler

	mu   sync.Mutex
	last map[childcluster.ClusterKey]sightings
}

// sightings has the times at which Nodes were first seen without a Machine, and with a request.
type sightings struct {
	unclaimed map[types.UID]*unclaimedNode
	requested map[types.UID]time.Time
	// waiting is the number of requests that are older than waitingDelay.
	waiting int
}

// unclaimedNode has the times at which a Node was first seen without a Machine, and at which it got
// UnclaimedAnnotation.
type unclaimedNode struct {
	since, announced time.Time
	freeing
}

func (u *unclaimedNode) isUnmounting() bool { return u != nil && u.unmounts }

// NodesController describes the controller for Nodes that no ScheduledMachine handles. Its requests
// name child clusters.
func (r *Reconciler) NodesController() setup.Controller {
	enqueue := func(queue queueing.Queue, key childcluster.ClusterKey) {
		queue.AddAfter(ctrl.Request{NamespacedName: types.NamespacedName(key)}, sweepDelay)
	}
	machineGone := handler.Funcs{DeleteFunc: func(ctx context.Context, e event.DeleteEvent, queue queueing.Queue) {
		for _, key := range r.connectionsOf(ctx, e.Object) {
			enqueue(queue, key)
		}
	}}
	children := source.Func(func(ctx context.Context, queue queueing.Queue) error {
		r.Children.OnConnection(func(key childcluster.ClusterKey) { enqueue(queue, key) })
		return r.Children.OnNode(ctx, func(key childcluster.ClusterKey, old, node *corev1.Node) {
			if requestChanged(old, node) {
				enqueue(queue, key)
			}
		})
	})
	return setup.Controller{
		Name:       "nodes",
		Reconciler: r.Metrics.Reconciler("nodes", &sweeper{Reconciler: r, last: map[childcluster.ClusterKey]sightings{}}),
		Watches:    []setup.Watch{{Object: capi.EmptyMachine(r.Version), Handler: machineGone}},
		Sources:    []source.Source{children},
		Options: controller.Options{
			MaxConcurrentReconciles: sweepWorkers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](sweepDelay, waitingDelay),
		},
	}
}

// connectionsOf returns the connection of a Machine's ScheduledMachine or, if that is gone, all
// connections to its Cluster.
func (r *Reconciler) connectionsOf(ctx context.Context, machine client.Object) []childcluster.ClusterKey {
	keys := []childcluster.ClusterKey{{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[capi.ClusterNameLabel]}}
	sm := &v1alpha1.ScheduledMachine{}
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
func (w *sweeper) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	key := childcluster.ClusterKey(req.NamespacedName)
	child, _ := w.Children.Get(key)
	if child == nil {
		w.keep(key, sightings{})
		return ctrl.Result{}, nil
	}
	var nodes corev1.NodeList
	if err := child.Reader.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return ctrl.Result{}, fmt.Errorf("listing the Nodes of %s: %w", key, err)
	}
	w.mu.Lock()
	seen := w.last[key]
	w.mu.Unlock()
	err := errors.Join(w.freeUnclaimed(ctx, key, child, nodes.Items, &seen), w.reportWaiting(ctx, key, nodes.Items, &seen))
	w.keep(key, seen)
	switch {
	case err != nil:
		return ctrl.Result{}, err
	case len(seen.requested) > seen.waiting || slices.ContainsFunc(slices.Collect(maps.Values(seen.unclaimed)), (*unclaimedNode).isUnmounting):
		return ctrl.Result{RequeueAfter: time.Second}, nil
	case len(seen.requested)+len(seen.unclaimed) > 0:
		return ctrl.Result{RequeueAfter: strayInterval}, nil
	}
	return ctrl.Result{}, nil
}

func (w *sweeper) keep(key childcluster.ClusterKey, seen sightings) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.Metrics.AddWaiting(seen.waiting - w.last[key].waiting)
	w.last[key] = seen
	if len(seen.requested)+len(seen.unclaimed) == 0 {
		delete(w.last, key)
	}
}

// freeUnclaimed deletes lent Nodes that no Machine claims: after restoreDelay, or at once if they
// request it. A Node can forge the annotation and the label by which it counts as lent, so nothing
// but that Node and its pods is deleted.
func (w *sweeper) freeUnclaimed(ctx context.Context, key childcluster.ClusterKey, child *childcluster.Connection, nodes []corev1.Node, seen *sightings) error {
	machines, err := capi.ListMachines(ctx, w.Client, w.Version, key.Namespace)
	if err != nil {
		return err
	}
	claimed, before := claimedNodes(machines), seen.unclaimed
	seen.unclaimed = map[types.UID]*unclaimedNode{}
	var frees []func() error
	for i := range nodes {
		node := &nodes[i]
		if claimed[node.Name] {
			continue
		}
		sm := w.presumedOwner(ctx, key, node)
		if !wasLent(node, key, sm) {
			continue
		}
		if sm != nil && childcluster.Key(sm) != key {
			continue // it names another kubeconfig
		}
		known := cmp.Or(before[node.UID], &unclaimedNode{since: w.Now()})
		seen.unclaimed[node.UID] = known
		frees = append(frees, func() error {
			if known.unmounts || requests(node, sm) && !w.Suspended {
				return w.freeNode(ctx, child, node, &known.freeing)
			}
			return w.freeUnlessClaimed(ctx, key, child, node, known)
		})
	}
	return parallel(frees...)
}

// freeUnlessClaimed announces the deletion of a Node on it, and later deletes it if the annotation is
// still there. Nothing else distinguishes a lost management cluster from a running one that has the
// Node's Machine.
func (w *sweeper) freeUnlessClaimed(ctx context.Context, key childcluster.ClusterKey, child *childcluster.Connection, node *corev1.Node, known *unclaimedNode) error {
	announced, due := !known.announced.IsZero(), known.since.Add(strayInterval)
	if announced {
		due = known.announced.Add(restoreDelay - strayInterval)
	}
	if w.Now().Before(due) || mayStillWrite(node) || announced && node.Annotations[v1alpha1.UnclaimedAnnotation] == "" {
		return nil
	}
	if abandoned, err := w.isAbandoned(ctx, key, node); !abandoned {
		return err
	}
	if announced {
		return w.freeNode(ctx, child, node, &known.freeing)
	}
	value := "true"
	if node.Annotations[v1alpha1.UnclaimedAnnotation] == childcluster.UnclaimedCordoned {
		value = childcluster.UnclaimedCordoned // by a previous leader
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, node.UID, v1alpha1.UnclaimedAnnotation, value)
	err := child.Do(ctx, func(ctx context.Context) error {
		return child.Client.Patch(ctx, node.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
	})
	if err == nil {
		known.announced = w.Now()
	}
	return ignoreGone(err)
}

// presumedOwner returns the ScheduledMachine that k0smotron's label or the name of a Node refers
// to, or nil. It must not be modified.
func (w *sweeper) presumedOwner(ctx context.Context, key childcluster.ClusterKey, node *corev1.Node) *v1alpha1.ScheduledMachine {
	sm := &v1alpha1.ScheduledMachine{}
	name := types.NamespacedName{Namespace: key.Namespace, Name: cmp.Or(node.Labels[childcluster.MachineNameLabel], node.Name)}
	if w.Client.Get(ctx, name, sm, client.UnsafeDisableDeepCopy) != nil || sm.Spec.ClusterName != key.ClusterName() {
		return nil
	}
	return sm
}

// requests reports whether a Node has a request that its ScheduledMachine, if there is one, does
// not ignore.
func requests(node *corev1.Node, sm *v1alpha1.ScheduledMachine) bool {
	return node.Annotations[reclaim.AnnotationRequested] == "true" && (sm == nil || len(sm.Spec.KillIfCommands) > 0)
}
