package scheduledmachine

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/setup"
)

const (
	// aloneDelay is the time in which a restore may still bring the ScheduledMachine of a Machine.
	aloneDelay = time.Hour
	// aloneCheckInterval is the requeue interval. Nodes and Clusters are not watched.
	aloneCheckInterval = 30 * time.Second
	// eventInterval is the interval at which an event is repeated, because events expire after an hour.
	eventInterval = 30 * time.Minute
)

// alone removes Machines that have lost their ScheduledMachine. Each gets a stand-in: a deleted
// ScheduledMachine in memory, on which the ordinary steps run. Nothing is stored, because a backup
// would carry the start of aloneDelay into its restore.
type alone struct {
	steps *Reconciler
	// standIns has a *standIn for the name of each Machine.
	standIns sync.Map
}

type standIn struct {
	sm      *v1beta1.ScheduledMachine
	machine types.UID
	// reason and reportedAt are those of the last event.
	reason     string
	reportedAt time.Time
	// joining is true until the host's key has been read after its set-up. unverified is the last result.
	joining, unverified bool
}

// AloneController describes the controller for Machines without a ScheduledMachine. Package orphan
// handles the requests of their Nodes.
func (r *Reconciler) AloneController() setup.Controller {
	a := &alone{}
	a.steps = &Reconciler{
		Client: withoutStatus{r.Client}, Live: withStandIns{r.Live, &a.standIns}, Children: r.Children,
		Hosts: r.Hosts, Metrics: r.Metrics, Events: r.Events, Now: r.Now,
	}
	return setup.Controller{
		Name:       "alone",
		Reconciler: r.Metrics.Reconciler("alone", a),
		Watches: []setup.Watch{
			{Object: capi.EmptyMachine(), Handler: &handler.EnqueueRequestForObject{}},
			{Object: &v1beta1.ScheduledMachine{}, Handler: &handler.EnqueueRequestForObject{}},
		},
		Options: controller.Options{
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](minBackoff, maxBackoff),
		},
	}
}

// Reconcile only reads informer caches until a Machine has to leave.
func (a *alone) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	r := a.steps
	in, err := a.standInFor(ctx, request.NamespacedName)
	if in == nil {
		return ctrl.Result{}, err
	}
	s := newScope(in.sm, r.Now())
	if s.run(ctx, []step{r.readCluster, r.readMachine, r.readNode}); s.machine == nil || s.fault != nil {
		return ctrl.Result{}, s.fault
	}
	s.sm.Annotations = s.machine.GetAnnotations()
	current := r.lifecycle()[s.state()]
	s.run(ctx, append([]step{a.awaitRestore(in)}, current.steps...))
	if delay := s.postponement(); delay > 0 {
		return ctrl.Result{RequeueAfter: delay}, nil
	}
	s.updateStatus(current)
	a.report(ctx, in, s)
	if s.fault != nil {
		return ctrl.Result{}, s.fault
	}
	return ctrl.Result{RequeueAfter: s.next(s.requeue, s.after(aloneCheckInterval)).Sub(s.now)}, nil
}

// standInFor returns the stand-in of a Machine, or nil if it needs none.
func (a *alone) standInFor(ctx context.Context, name types.NamespacedName) (*standIn, error) {
	r := a.steps
	machine := capi.EmptyMachine()
	if err := r.Client.Get(ctx, name, machine, client.UnsafeDisableDeepCopy); err != nil || !capi.IsAlone(ctx, r.Client, machine) {
		a.standIns.Delete(name)
		return nil, client.IgnoreNotFound(err)
	}
	if known, ok := a.standIns.Load(name); ok && known.(*standIn).machine == machine.GetUID() {
		return known.(*standIn), nil
	}
	sm, err := r.deletedOwner(machine)
	if err != nil {
		return nil, err
	}
	in := &standIn{sm: sm, machine: machine.GetUID()}
	a.standIns.Store(name, in)
	return in, nil
}

// deletedOwner returns a ScheduledMachine that owns the Machine, and has just been deleted.
func (r *Reconciler) deletedOwner(machine *unstructured.Unstructured) (*v1beta1.ScheduledMachine, error) {
	infrastructure, err := r.Client.RESTMapper().RESTMapping(capi.InfrastructureKind(machine))
	if err != nil {
		return nil, fmt.Errorf("finding the infrastructure kind of Machine %s: %w", machine.GetName(), err)
	}
	apiVersion, kind := infrastructure.GroupVersionKind.ToAPIVersionAndKind()
	clusterName, _, _ := unstructured.NestedString(machine.Object, "spec", "clusterName")
	return &v1beta1.ScheduledMachine{
		Namespace: machine.GetNamespace(), Name: machine.GetName(), DeletionTimestamp: &metav1.Time{Time: r.Now()},
		UID: types.UID(machine.GetAnnotations()[v1beta1.OwnerUIDAnnotation]),
		Spec: v1beta1.ScheduledMachineSpec{
			ClusterName: clusterName, GracefulShutdownTimeout: "0s",
			BootstrapSpec:      v1beta1.ObjectTemplate{Kind: capi.BootstrapKind(machine).Kind},
			InfrastructureSpec: v1beta1.ObjectTemplate{APIVersion: apiVersion, Kind: kind, Spec: runtime.RawExtension{Raw: []byte("{}")}},
		},
	}, nil
}

// awaitRestore waits for aloneDelay, unless the Node or the Machine is deleted already, or another computer
// gets the join token. Without its Cluster it waits on, because Cluster API could not delete it.
func (a *alone) awaitRestore(in *standIn) step {
	return func(ctx context.Context, s *scope) (wait, error) {
		if setUp := isSetUp(s.machine); s.state() == leaving && (!setUp || in.joining) {
			if err := a.steps.identifyHost(ctx, s); err != nil {
				return wait{}, err
			}
			in.joining, in.unverified = !setUp, s.host.Unverified != ""
		}
		end := s.sm.DeletionTimestamp.Add(aloneDelay)
		due := s.cluster != nil && (s.nodeGone || in.unverified || s.reached(end))
		if due || s.state() == deleting {
			return wait{}, nil
		}
		return wait{reason: v1beta1.ReasonScheduledMachineGone, until: end, message: fmt.Sprintf(
			"Machine %s has no ScheduledMachine. It is drained and deleted from %s on, if its Cluster exists and is not paused. "+
				"To keep it, create the ScheduledMachine again", s.sm.Name, clock(end))}, nil
	}
}

// report records what the Machine waits for as an event, because there is no status. The annotations
// that a message asks for belong on the Machine.
func (a *alone) report(ctx context.Context, in *standIn, s *scope) {
	repeated := in.reason == s.waiting.reason && !s.reached(in.reportedAt.Add(eventInterval))
	if s.waiting.reason == "" || repeated {
		return
	}
	in.reason, in.reportedAt = s.waiting.reason, s.now
	note := strings.NewReplacer(" sm "+s.sm.Name, " machine "+s.sm.Name, "ScheduledMachine "+s.sm.Name, "Machine "+s.sm.Name).Replace(s.waiting.message)
	ctrl.LoggerFrom(ctx).Info("Machine has no ScheduledMachine", "reason", in.reason, "message", note)
	machine := refTo(s.machine)
	machine.UID = in.machine
	events.Alone(a.steps.Events, machine, in.reason, note)
}

// withStandIns returns the stand-in of a ScheduledMachine that does not exist. One that has been
// created meanwhile has another UID, which stops the deletion of the Machine.
type withStandIns struct {
	client.Reader
	standIns *sync.Map
}

func (w withStandIns) Get(ctx context.Context, name client.ObjectKey, object client.Object, options ...client.GetOption) error {
	err := w.Reader.Get(ctx, name, object, options...)
	in, known := w.standIns.Load(name)
	if sm, scheduled := object.(*v1beta1.ScheduledMachine); scheduled && known && apierrors.IsNotFound(err) {
		in.(*standIn).sm.DeepCopyInto(sm)
		return nil
	}
	return err
}

// withoutStatus discards the status patches of stand-ins.
type withoutStatus struct{ client.Client }

func (withoutStatus) Status() client.SubResourceWriter { return discardedStatus{} }

type discardedStatus struct{ client.SubResourceWriter }

func (discardedStatus) Patch(context.Context, client.Object, client.Patch, ...client.SubResourcePatchOption) error {
	return nil
}
