package childcluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// workers is the number of child clusters that are connected or checked at the same time. It is
// high because a cluster that does not answer blocks its worker for up to callTimeout plus
// syncTimeout.
const workers = 100

// Intervals at which a connection is checked. After an outage, the child cluster is reachable again
// after at most retryInterval.
const (
	checkInterval = 10 * time.Second
	retryInterval = 2 * time.Second
	// recheckDelay is the time from the end of a watch until the check.
	recheckDelay = 500 * time.Millisecond
	// refusedInterval is the interval after errors that a user has to correct. A new kubeconfig
	// triggers a reconcile at once.
	refusedInterval = 30 * time.Second
)

// cleanupTimeout limits the cleanup of a cluster before it is disconnected.
const cleanupTimeout = 5 * time.Second

// Reconciler connects the child clusters of ScheduledMachines and checks the connections. It writes
// nothing, so it also runs on a standby replica, which is then connected when it takes over.
type Reconciler struct {
	Client client.Client
	Cache  *Cache
	// BeforeDisconnect cleans up a cluster that has no ScheduledMachine any more, before it is
	// disconnected. It is called once, for at most cleanupTimeout.
	BeforeDisconnect func(context.Context, ClusterKey)
	// Wrap wraps the reconciler to record metrics.
	Wrap func(controller string, inner reconcile.Reconciler) reconcile.Reconciler
}

// Controller describes the controller. Its requests name child clusters, not objects.
func (r *Reconciler) Controller() setup.Controller {
	return setup.Controller{
		Name:       "childcluster",
		Reconciler: r.Wrap("childcluster", r),
		Watches: []setup.Watch{
			{Object: &v1beta1.ScheduledMachine{}, Handler: handler.EnqueueRequestsFromMapFunc(clusterOfMachine),
				Predicates: []predicate.Predicate{predicate.GenerationChangedPredicate{}}},
			{Object: capi.EmptyMachine(), Handler: handler.EnqueueRequestsFromMapFunc(r.clusterOfLoneMachine)},
			{Object: &corev1.Secret{}, Handler: handler.EnqueueRequestsFromMapFunc(clusterOfSecret)},
		},
		Sources: []source.Source{source.Func(r.enqueueRechecks)},
		Options: controller.Options{MaxConcurrentReconciles: workers, NeedLeaderElection: new(false)},
	}
}

func (r *Reconciler) enqueueRechecks(_ context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	r.Cache.mu.Lock()
	defer r.Cache.mu.Unlock()
	r.Cache.recheck = func(key ClusterKey) {
		queue.AddAfter(reconcile.Request{NamespacedName: types.NamespacedName(key)}, recheckDelay)
	}
	return nil
}

// clusterOfMachine also returns the connection that a Machine needs if its ScheduledMachine, and so
// its spec.kubeconfigSecretRef, is gone.
func clusterOfMachine(_ context.Context, o client.Object) []reconcile.Request {
	key := Key(o.(*v1beta1.ScheduledMachine))
	return []reconcile.Request{{NamespacedName: types.NamespacedName(key)}, {Namespace: key.Namespace, Name: key.ClusterName()}}
}

func (r *Reconciler) clusterOfLoneMachine(ctx context.Context, machine client.Object) []reconcile.Request {
	if !capi.IsUnmanaged(ctx, r.Client, machine) {
		return nil
	}
	return []reconcile.Request{{Namespace: machine.GetNamespace(), Name: machine.GetLabels()[capi.ClusterNameLabel]}}
}

func clusterOfSecret(_ context.Context, o client.Object) []reconcile.Request {
	name, ok := strings.CutSuffix(o.GetName(), secretSuffix)
	if !ok {
		return nil
	}
	return []reconcile.Request{{Namespace: o.GetNamespace(), Name: name}}
}

// +kubebuilder:rbac:groups="",resources=secrets,verbs=list;watch
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=machines,verbs=list;watch
// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines,verbs=list;watch

// Reconcile connects, checks or disconnects one child cluster. An unreachable cluster is a state,
// not an error.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	key := ClusterKey(req.NamespacedName)
	needed, err := r.isNeeded(ctx, key)
	if err != nil {
		return ctrl.Result{}, err
	}
	if !needed {
		r.disconnect(ctx, key)
		return ctrl.Result{}, nil
	}
	changed, err := r.Cache.reconnect(ctx, key)
	if err != nil {
		return ctrl.Result{}, err
	}
	connection, err := r.Cache.Get(key)
	if changed {
		report(ctx, key, err)
		r.Cache.notifyConnection(key)
	}
	return ctrl.Result{RequeueAfter: nextCheck(connection, err)}, nil
}

// isNeeded reports whether a ScheduledMachine uses the connection, or a Machine that has lost its own.
func (r *Reconciler) isNeeded(ctx context.Context, key ClusterKey) (bool, error) {
	scheduled, err := MachinesOf(ctx, r.Client, key)
	if err != nil || len(scheduled) > 0 || key.Name != key.ClusterName() {
		return len(scheduled) > 0, err
	}
	machines, err := capi.ListUnowned(ctx, r.Client, key.Namespace, key.Name)
	return slices.ContainsFunc(machines, func(m *unstructured.Unstructured) bool { return capi.IsUnmanaged(ctx, r.Client, m) }), err
}

func nextCheck(connection *Connection, err error) time.Duration {
	switch {
	case err == nil && connection.misses == 0:
		return checkInterval
	case err == nil, errors.Is(err, ErrNotAnswering):
		return retryInterval
	}
	return refusedInterval
}

// disconnect cleans a cluster up and disconnects it.
func (r *Reconciler) disconnect(ctx context.Context, key ClusterKey) {
	if connection, _ := r.Cache.Get(key); connection != nil {
		ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
		defer cancel()
		r.BeforeDisconnect(ctx, key)
	}
	r.Cache.Disconnect(key)
}

// report logs the original error once per change; conditions have its constant text.
func report(ctx context.Context, key ClusterKey, err error) {
	log := ctrl.LoggerFrom(ctx)
	if err != nil {
		log.Info("Child cluster is not connected", "cluster", key.String(), "reason", err.Error(), "cause", Cause(err))
		return
	}
	log.Info("Child cluster connected", "cluster", key.String())
}
