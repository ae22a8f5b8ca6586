package emergency

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	toolsevents "k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/queueing"
	"5spot.finos.org/node-reclaim/controller/setup"
)

// workers is high because a worker may wait for a slow child cluster, and must not block the
// machines of other clusters.
const workers = 256

// reconcileTimeout limits one reconcile. It is longer than an API call that waits for the timeout
// of an admission webhook.
const reconcileTimeout = 30 * time.Second

// Backoff after an error. The maximum is short because an owner is waiting for the machine.
const (
	minBackoff = 20 * time.Millisecond
	maxBackoff = 2 * time.Second
)

// Reconciler removes machines without drain.
type Reconciler struct {
	// Client reads from the manager's cache; Live reads from the API server.
	Client client.Client
	Live   client.Reader
	// Children are the connections to the child clusters.
	Children *childcluster.Cache
	// Hosts checks whether a host is up before its Machine is deleted. A new request needs no check,
	// because it comes from the host.
	Hosts hostprobe.Hosts
	// PodKillWait is how long the Machine's DELETE waits for the Node's pods to end. 0 disables the
	// wait.
	PodKillWait time.Duration
	// Suspended keeps new requests pending. Removals in progress continue, and the kill switch works.
	Suspended bool
	// Duty decides whether this replica handles emergencies. If nil, it always does.
	Duty Duty
	// Metrics counts requests and steps.
	Metrics *metrics.Metrics
	// Events records phase transitions.
	Events toolsevents.EventRecorder
	// Now is the clock.
	Now func() time.Time
	// Instance names this process in events.
	Instance string

	memory   memory
	bursts   bursts
	failures failure.Tracker
	// deleting is the number of removals that have not completed their deletes. All others
	// postpone their events and final status, because the API server is the bottleneck when many
	// machines leave at once.
	deleting atomic.Int32
}

// Duty decides which replica handles emergencies. Several replicas may do so at the same time.
type Duty interface {
	Active() bool
	// OnActive registers a function to call whenever this replica starts to handle emergencies. If it
	// already does, the function is called immediately.
	OnActive(func())
}

// Controller describes the controller. It runs on every replica, because a standby replica must be
// able to act within seconds.
func (r *Reconciler) Controller() setup.Controller {
	return setup.Controller{
		Name:       "emergency",
		Reconciler: r.Metrics.Reconciler("emergency", r),
		Watches: []setup.Watch{
			{Object: &v1beta1.ScheduledMachine{}, Handler: queueing.PriorityHandler()},
			{Object: capi.EmptyMachine(), Handler: handler.EnqueueRequestsFromMapFunc(capi.MachineOwner)},
		},
		Sources: []source.Source{urgent(queueing.NodeSource(r.Client, r.Children, RequestChanged)), queueing.ConnectionSource(r.Client, r.Children), source.Func(r.enqueueAll)},
		Options: controller.Options{
			NeedLeaderElection:      new(false),
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](minBackoff, maxBackoff),
		},
	}
}

// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines,verbs=get;list;watch
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=machines,verbs=get;list;watch;delete
// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=clusters,verbs=list;watch
// +kubebuilder:rbac:groups=infrastructure.cluster.x-k8s.io,resources=remotemachines,verbs=get;delete
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create

// Reconcile continues the removal of a machine, or begins it if its Node or its spec requests one.
func (r *Reconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	sm, err := r.handledMachine(ctx, req)
	if sm == nil {
		r.failures.Forget(r.Metrics, req.NamespacedName)
		return ctrl.Result{}, err
	}
	attempt, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	s := r.scope(attempt, sm)
	result, err := r.reconcile(attempt, s)
	if ownsStatus := s.recorded || sm.Spec.KillSwitch; err != nil && ownsStatus {
		return ctrl.Result{}, errors.Join(err, r.handleFailure(ctx, sm, err))
	}
	r.failures.Forget(r.Metrics, req.NamespacedName)
	return result, err
}

// handledMachine returns the cached ScheduledMachine, or nil if this replica does not handle it.
func (r *Reconciler) handledMachine(ctx context.Context, req ctrl.Request) (*v1beta1.ScheduledMachine, error) {
	if r.Duty != nil && !r.Duty.Active() {
		return nil, nil // enqueueAll enqueues it again
	}
	sm := &v1beta1.ScheduledMachine{}
	if err := r.Client.Get(ctx, req.NamespacedName, sm); err != nil {
		r.memory.forget(req.NamespacedName)
		return nil, client.IgnoreNotFound(err)
	}
	if capi.MovedAway(sm) {
		return nil, nil
	}
	return sm, nil
}

func (r *Reconciler) reconcile(ctx context.Context, s *scope) (ctrl.Result, error) {
	if s.steps == nil {
		if begun, err := r.begin(ctx, s); err != nil || !begun {
			return ctrl.Result{}, err
		}
		*s.known = remembered{written: s.known.written}
	}
	result, err := r.remove(ctx, s)
	if err != nil {
		return ctrl.Result{}, err
	}
	return result, r.clearFailure(ctx, s)
}

// begin reports whether the machine has to be removed now, and prepares the removal record.
func (r *Reconciler) begin(ctx context.Context, s *scope) (bool, error) {
	if s.sm.Spec.KillSwitch {
		return r.beginTermination(ctx, s)
	}
	return r.beginReclaim(ctx, s)
}
