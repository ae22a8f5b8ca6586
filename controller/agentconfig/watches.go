package agentconfig

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// batchDelay is the time during which changes of one child cluster are collected into one pass. It
// also gives emergencies precedence.
const batchDelay = time.Second

// newNodeDelay is batchDelay for a Node that has registered without the taint.
const newNodeDelay = 20 * time.Millisecond

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Controller describes the controller.
func (r *Reconciler) Controller() setup.Controller {
	return setup.Controller{
		Name:       "agentconfig",
		Reconciler: r.Wrap("agentconfig", r),
		Watches: []setup.Watch{
			{Object: &v1beta1.ScheduledMachine{}, Handler: enqueueCluster(clusterOf), Predicates: []predicate.Predicate{predicate.Funcs{UpdateFunc: machineMatters}}},
			{Object: capi.EmptyMachine(), Handler: enqueueCluster(r.clusterOfMachine), Predicates: []predicate.Predicate{predicate.Funcs{UpdateFunc: mappingMatters}}},
		},
		Sources: []source.Source{source.Func(r.watchChildren)},
		Options: r.options(),
	}
}

func (r *Reconciler) watchChildren(ctx context.Context, q queue) error {
	r.Children.OnConnection(func(key childcluster.ClusterKey) {
		r.memory.forget(key)
		enqueue(q, key)
	})
	r.Children.OnAgentObjects(func(key childcluster.ClusterKey) { enqueue(q, key) })
	return r.Children.OnNode(ctx, func(key childcluster.ClusterKey, old, node *childcluster.Node) {
		if old != nil && node != nil && old.AgentState != node.AgentState {
			if late := r.memory.reported(key, node.Name, time.Now()); late {
				enqueue(q, key)
			}
		}
		switch {
		case !nodeMatters(old, node) || r.nodeBeingRemoved(ctx, key, old, node):
		case old == nil && !node.NotArmed: // it may need the taint before it is Ready
			q.AddAfter(reconcile.Request{NamespacedName: types.NamespacedName(key)}, newNodeDelay)
		default:
			enqueue(q, key)
		}
	})
}

func enqueue(q queue, key childcluster.ClusterKey) {
	q.AddAfter(reconcile.Request{NamespacedName: types.NamespacedName(key)}, batchDelay)
}

// enqueueCluster enqueues the child cluster of an object, if it has one.
func enqueueCluster(cluster func(context.Context, client.Object) (childcluster.ClusterKey, bool)) handler.EventHandler {
	add := func(ctx context.Context, object client.Object, q queue) {
		if key, ok := cluster(ctx, object); ok {
			enqueue(q, key)
		}
	}
	return handler.Funcs{
		CreateFunc:  func(ctx context.Context, e event.CreateEvent, q queue) { add(ctx, e.Object, q) },
		UpdateFunc:  func(ctx context.Context, e event.UpdateEvent, q queue) { add(ctx, e.ObjectNew, q) },
		DeleteFunc:  func(ctx context.Context, e event.DeleteEvent, q queue) { add(ctx, e.Object, q) },
		GenericFunc: func(ctx context.Context, e event.GenericEvent, q queue) { add(ctx, e.Object, q) },
	}
}

func clusterOf(_ context.Context, o client.Object) (childcluster.ClusterKey, bool) {
	return childcluster.Key(o.(*v1beta1.ScheduledMachine)), true
}

// clusterOfMachine returns false for the Machine of a ScheduledMachine that is being removed. The
// end of the removal enqueues the cluster.
func (r *Reconciler) clusterOfMachine(ctx context.Context, o client.Object) (childcluster.ClusterKey, bool) {
	name, _, _ := unstructured.NestedString(o.(*unstructured.Unstructured).Object, "spec", "clusterName")
	sm := &v1beta1.ScheduledMachine{}
	if err := r.Client.Get(ctx, client.ObjectKeyFromObject(o), sm, client.UnsafeDisableDeepCopy); err != nil {
		return childcluster.ClusterKey{Namespace: o.GetNamespace(), Name: name}, true
	}
	return childcluster.Key(sm), !beingRemoved(sm)
}

// nodeBeingRemoved reports whether a Node belongs to a ScheduledMachine that is being removed. If a
// hundred leave at once, their Nodes would otherwise enqueue the cluster all the time.
func (r *Reconciler) nodeBeingRemoved(ctx context.Context, key childcluster.ClusterKey, old, node *childcluster.Node) bool {
	owners, err := childcluster.OwnersOf(ctx, r.Client, key, cmp.Or(node, old).Name)
	return err == nil && len(owners) > 0 && !slices.ContainsFunc(owners, func(sm *v1beta1.ScheduledMachine) bool { return !beingRemoved(sm) })
}

// machineMatters reports whether a ScheduledMachine event can matter. Status updates of other
// reconcilers and changes during a removal do not; the end of the removal does.
func machineMatters(e event.UpdateEvent) bool {
	old, sm := e.ObjectOld.(*v1beta1.ScheduledMachine), e.ObjectNew.(*v1beta1.ScheduledMachine)
	if beingRemoved(sm) {
		return false
	}
	checkChanged := old.Annotations[v1beta1.AgentCheckAnnotation] != sm.Annotations[v1beta1.AgentCheckAnnotation]
	return old.Generation != sm.Generation || checkChanged || beingRemoved(old) || !equality.Semantic.DeepEqual(
		meta.FindStatusCondition(old.Status.Conditions, v1beta1.ConditionAgentReady),
		meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady))
}

// mappingMatters reports whether a Machine event changes its owner or its Node.
func mappingMatters(e event.UpdateEvent) bool {
	before, _ := capi.NodeRef(e.ObjectOld.(*unstructured.Unstructured))
	after, _ := capi.NodeRef(e.ObjectNew.(*unstructured.Unstructured))
	return before != after || e.ObjectOld.GetUID() != e.ObjectNew.GetUID() ||
		e.ObjectOld.GetAnnotations()[v1beta1.OwnerUIDAnnotation] != e.ObjectNew.GetAnnotations()[v1beta1.OwnerUIDAnnotation]
}

// nodeMatters reports whether a Node event can matter. Heartbeats do not.
func nodeMatters(old, node *childcluster.Node) bool {
	if old == nil || node == nil || old.UID != node.UID || old.Ready != node.Ready {
		return true
	}
	if old.NotArmed != node.NotArmed || old.Suspended != node.Suspended ||
		stateChanged(old, node) || old.ProjectedBy != node.ProjectedBy {
		return true
	}
	return old.Labelled != node.Labelled || old.AgentLabel != node.AgentLabel
}

// stateChanged reports whether the agent's state has changed by more than a renewal.
func stateChanged(old, node *childcluster.Node) bool {
	if old.AgentState == node.AgentState {
		return false
	}
	was, is := stateOf(old), stateOf(node)
	renewed := was.RenewedAt != "" && is.RenewedAt != ""
	was.RenewedAt = is.RenewedAt
	return !renewed || !reflect.DeepEqual(was, is)
}
