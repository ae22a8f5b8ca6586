package scheduledmachine

import (
	"context"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	toolsevents "k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/childconfig"
	"5spot.finos.org/node-reclaim/controller/fleet"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/queueing"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// workers is the number of concurrent reconciles. It is high because the check of a host that is
// off takes one second, in addition to the lookup of its name.
const workers = 32

// Reconciler creates and deletes Machines according to the schedules of their ScheduledMachines.
type Reconciler struct {
	// Client reads from the manager's cache; Live reads from the API server.
	Client client.Client
	Live   client.Reader
	// Latest reads ScheduledMachines that include the writes of Client, which avoids conflicts. It may
	// wait for the cache.
	Latest client.Reader
	// Providers watches the objects that schedules refer to.
	Providers Providers
	// Children are the connections to the child clusters.
	Children *childcluster.Cache
	// ReadChild is Get of a childconfig.Cache.
	ReadChild func(context.Context, childconfig.Query) childconfig.Reading
	// Hosts checks whether a host is up before its Machine is created or deleted.
	Hosts hostprobe.Hosts
	// Fleets decides what happens to machines that do not work.
	Fleets *fleet.Reconciler
	// Joins limits the hosts that join at the same time.
	Joins JoinQueue
	// Metrics counts reconciles, evaluations, drains and evictions.
	Metrics *metrics.Metrics
	// Events records phase transitions and faults.
	Events toolsevents.EventRecorder
	// Now is the clock.
	Now func() time.Time

	// creating has the addresses of the hosts for which a reconcile is about to create a Machine.
	creating sync.Map
	failures failures
	// departed has the UID of the last Machine that deleteDeadPods has handled, by the key of its ScheduledMachine.
	departed sync.Map
	// backoffs has the last probeBackoff of each ScheduledMachine, by its key.
	backoffs sync.Map
}

// Controller describes the controller.
func (r *Reconciler) Controller() setup.Controller {
	return setup.Controller{
		Name:       "scheduledmachine",
		Reconciler: r.Metrics.Reconciler("scheduledmachine", reconcile.Func(r.reconcileLatest)),
		Watches: []setup.Watch{
			{Object: &v1beta1.ScheduledMachine{}, Handler: queueing.PriorityHandler()},
			{Object: capi.EmptyMachine(), Handler: handler.EnqueueRequestsFromMapFunc(r.affectedMachines)},
			{Object: capi.EmptyCluster(), Handler: handler.EnqueueRequestsFromMapFunc(r.machinesOfCluster), Predicates: []predicate.Predicate{
				predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}),
			}},
		},
		Sources: []source.Source{
			source.Func(r.watchProviders),
			source.Func(r.Joins.start),
			r.Fleets.Source(),
			queueing.NodeSource(r.Client, r.Children, nodeMatters),
			queueing.ConnectionSource(r.Client, r.Children),
		},
		Options: controller.Options{
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](minBackoff, maxBackoff),
		},
	}
}

// machinesOfCluster maps a Cluster to its ScheduledMachines.
func (r *Reconciler) machinesOfCluster(ctx context.Context, cluster client.Object) []reconcile.Request {
	var all v1beta1.ScheduledMachineList
	if err := r.Client.List(ctx, &all, client.InNamespace(cluster.GetNamespace()), client.UnsafeDisableDeepCopy); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Listing the ScheduledMachines of a Cluster failed", "cluster", cluster.GetName())
		return nil
	}
	var requests []reconcile.Request
	for i := range all.Items {
		if all.Items[i].Spec.ClusterName == cluster.GetName() {
			requests = append(requests, reconcile.Request{NamespacedName: key(&all.Items[i])})
		}
	}
	return requests
}

// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines,verbs=get;list;watch;patch
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=machines,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=clusters,verbs=list;watch
// +kubebuilder:rbac:groups=bootstrap.cluster.x-k8s.io,resources=k0sworkerconfigs,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups=infrastructure.cluster.x-k8s.io,resources=remotemachines,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create

func (r *Reconciler) reconcileLatest(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	sm := &v1beta1.ScheduledMachine{}
	switch err := r.Latest.Get(ctx, request.NamespacedName, sm); {
	case apierrors.IsNotFound(err):
		r.forgetFailure(request.NamespacedName)
		r.departed.Delete(request.NamespacedName)
		r.backoffs.Delete(request.NamespacedName)
		return ctrl.Result{}, nil
	case err != nil:
		failed := r.failures.Of(request.NamespacedName).With(err, r.Now())
		r.recordFailure(request.NamespacedName, failed, failed.Persists())
		return ctrl.Result{}, err
	}
	return r.Reconcile(ctx, sm)
}

// Reconcile reconciles one ScheduledMachine. It never waits, but requeues.
//
// After a conflict it reads the object from the API server and retries at once. The watch that
// feeds the cache may have stalled, and the owner of a workstation must not wait for it.
func (r *Reconciler) Reconcile(ctx context.Context, sm *v1beta1.ScheduledMachine) (ctrl.Result, error) {
	result, err := r.reconcile(ctx, sm)
	if !apierrors.IsConflict(err) {
		return result, err
	}
	live := &v1beta1.ScheduledMachine{}
	if err := r.Live.Get(ctx, key(sm), live); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	result, err = r.reconcile(ctx, live)
	if apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: conflictDelay, Priority: new(queueing.PriorityOf(sm))}, nil
	}
	return result, err
}

func (r *Reconciler) reconcile(ctx context.Context, sm *v1beta1.ScheduledMachine) (ctrl.Result, error) {
	if capi.MovedAway(sm) {
		r.forgetFailure(key(sm))
		return ctrl.Result{}, nil // clusterctl removes the finalizer
	}
	if sm.DeletionTimestamp == nil && !controllerutil.ContainsFinalizer(sm, v1beta1.Finalizer) {
		return r.claim(ctx, sm)
	}
	if sm.Status.RemovalUnderWay() != nil {
		r.forgetFailure(key(sm))
		return ctrl.Result{}, nil // package emergency writes this status until the removal is complete
	}
	s, table := newScope(sm, r.Now()), r.lifecycle()
	s.run(ctx, r.observation())
	s.run(ctx, r.preparation())
	s.run(ctx, table[s.state()].steps)
	r.leaveJoinQueue(s)
	s.run(ctx, r.upkeep())
	if delay := s.postponement(); delay > 0 {
		return ctrl.Result{RequeueAfter: delay, Priority: new(queueing.PriorityOf(sm))}, nil
	}
	err := r.conclude(ctx, s, table[s.state()]) // a step may have changed the state
	r.backOff(s, err)
	if retry(s.fault) {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: s.requeueAfter(), Priority: new(queueing.PriorityOf(sm))}, err
}

// claim adds the finalizer. The watch event of that write triggers the next reconcile.
func (r *Reconciler) claim(ctx context.Context, sm *v1beta1.ScheduledMachine) (ctrl.Result, error) {
	s := newScope(sm, r.Now())
	claimed := sm.DeepCopy()
	controllerutil.AddFinalizer(claimed, v1beta1.Finalizer)
	err := r.Client.Patch(ctx, claimed, client.MergeFromWithOptions(sm, client.MergeFromWithOptimisticLock{}))
	if err == nil || apierrors.IsConflict(err) {
		return ctrl.Result{}, err
	}
	s.fault = fmt.Errorf("adding the finalizer: %w", err)
	if !refused(err) {
		return ctrl.Result{}, r.conclude(ctx, s, row{})
	}
	s.fault = &Fault{Reason: v1beta1.ReasonRefused, Message: s.fault.Error()}
	return ctrl.Result{RequeueAfter: faultRetryInterval}, r.conclude(ctx, s, r.lifecycle()[stalled])
}

func key(sm *v1beta1.ScheduledMachine) types.NamespacedName { return client.ObjectKeyFromObject(sm) }

// affectedMachines maps a Machine to the ScheduledMachines to reconcile: its own, and those whose
// Machines claim the same Node.
func (r *Reconciler) affectedMachines(ctx context.Context, changed client.Object) []reconcile.Request {
	requests := capi.MachineOwner(ctx, changed)
	object, ok := changed.(*unstructured.Unstructured)
	if !ok {
		return requests
	}
	node, claimed := capi.NodeRef(object)
	if !claimed || node == object.GetName() {
		return requests
	}
	all, _ := capi.ListMachines(ctx, r.Client, object.GetNamespace()) // a synced cache does not fail
	for i := range all {
		if other, _ := capi.NodeRef(&all[i]); other == node {
			requests = append(requests, capi.MachineOwner(ctx, &all[i])...)
		}
	}
	return requests
}

// nodeMatters reports whether a Node event can change the status or the taints. Heartbeats do not.
func nodeMatters(old, node *childcluster.Node) bool {
	if old == nil || node == nil {
		return true
	}
	unmounted := old.UsesVolumes() && !node.UsesVolumes() // awaitVolumes waits for that
	return old.UID != node.UID || old.Ready != node.Ready || old.ProviderID != node.ProviderID ||
		old.Silent != node.Silent || !old.SameTaints(node) || old.Unclaimed != node.Unclaimed || unmounted ||
		old.Obstacle() != node.Obstacle()
}
