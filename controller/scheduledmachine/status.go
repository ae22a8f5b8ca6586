package scheduledmachine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/status"
)

// faultRetryInterval is the interval at which a Fault is retried.
const faultRetryInterval = 30 * time.Second

// save updates the status if it changed, and records the events and metrics of the change.
func (r *Reconciler) save(ctx context.Context, s *scope) error {
	if s.finished {
		return nil
	}
	if err := r.store(ctx, s); err != nil {
		return client.IgnoreNotFound(err)
	}
	if !s.flaps() {
		events.Phase(r.Events, s.sm, s.before.Status.Phase)
	}
	events.Faults(r.Events, s.sm, s.before.Status.Conditions)
	events.Hold(r.Events, s.sm, s.before.Status.Reclaim)
	r.Metrics.Return(s.before.Status.Reclaim, s.sm.Status.Reclaim)
	return nil
}

// errStoring marks errors of the management cluster during a drain, whose other errors are those of
// the child cluster.
var errStoring = errors.New("updating the status")

// store updates the status if it changed.
func (r *Reconciler) store(ctx context.Context, s *scope) error {
	if equality.Semantic.DeepEqual(*s.stored, s.sm.Status) {
		return nil
	}
	if err := status.Patch(ctx, r.Client, s.sm, s.stored); err != nil {
		return fmt.Errorf("%w: %w", errStoring, err)
	}
	s.stored = s.sm.Status.DeepCopy()
	return nil
}

// updateStatus sets phase, references and conditions from the state of the reconcile.
func (s *scope) updateStatus() {
	if retry(s.fault) {
		s.reportAPIError(s.fault)
		return // after an API error the state is incomplete
	}
	status := &s.sm.Status
	status.ObservedGeneration = s.sm.Generation
	if s.machine == nil && s.fault == nil {
		status.Shutdown = nil
	}
	s.setShuttingDown()
	if s.away == "" && s.mayBeAway() {
		s.away = s.condition(v1alpha1.ConditionHostAway).message
	}
	s.setWhileTrue(v1alpha1.ConditionHostAway, s.away != "", v1alpha1.ReasonHostAway, s.away)
	s.setRefs()
	var message string
	if s.fault != nil {
		status.Phase, message = v1alpha1.PhaseError, short(s.fault.Error())
	} else {
		status.Phase, message = s.phase()
	}
	status.Message = message
	// A definition without nodeRef.kind also drops ready, which would then cost a write per reconcile.
	if status.NodeRef != nil && status.NodeRef.Kind != "" {
		status.Ready = status.Phase == v1alpha1.PhaseActive
	}
	s.setConditions(message)
	if status.Message == "" {
		status.Message = s.condition(v1alpha1.ConditionReady).message
	}
}

// reportAPIError shows an API error in the message while there is no Machine, because no condition
// reports it then. Conflicts are ignored.
func (s *scope) reportAPIError(err error) {
	status := &s.sm.Status
	if apierrors.IsConflict(err) || apierrors.ReasonForError(err) == metav1.StatusReasonUnknown || s.machine != nil {
		return
	}
	status.Phase = cmp.Or(status.Phase, v1alpha1.PhasePending)
	status.Message = short("Retrying: " + err.Error())
}

func (s *scope) setConditions(message string) {
	if !s.deleting() { // schedule and taints are no longer evaluated
		s.setSpecConditions()
		s.set(v1alpha1.ConditionNodeTainted, s.nodeTainted())
		s.setTaintConflict()
	}
	s.set(v1alpha1.ConditionMachineReady, s.machineReady())
	s.setNotBroughtOver()
	s.setWhileTrue(v1alpha1.ConditionAddressInUse, s.addressInUse != "", v1alpha1.ReasonAddressInUse, s.addressInUse)
	s.setWhileTrue(v1alpha1.ConditionStalled, s.fault != nil, s.faultReason(), message)
	s.set(v1alpha1.ConditionReady, s.unlessHostNotClean(s.ready(message)))
}

func (s *scope) phase() (v1alpha1.Phase, string) {
	switch {
	case s.deleting():
		return v1alpha1.PhaseShuttingDown, s.progressMessage()
	case s.wanted() && s.machine != nil && s.machine.GetDeletionTimestamp() != nil:
		return v1alpha1.PhasePending, "The previous Machine is still being deleted. " + s.progressMessage()
	case s.wanted() && s.active():
		return v1alpha1.PhaseActive, s.unarmedMessage()
	case s.machine != nil && !s.wanted():
		return v1alpha1.PhaseShuttingDown, s.progressMessage()
	case s.due():
		return v1alpha1.PhasePending, s.pending()
	case s.sm.Spec.KillSwitch:
		return v1alpha1.PhaseTerminated, "spec.killSwitch is true"
	case s.sm.Status.Reclaim.Holds():
		return v1alpha1.PhaseDisabled, s.heldMessage()
	case !s.enabled():
		return v1alpha1.PhaseDisabled, s.sm.Spec.DisabledBy() + " is false"
	}
	return v1alpha1.PhaseInactive, ""
}

// pending returns what a machine waits for whose schedule is open.
func (s *scope) pending() string {
	switch {
	case s.cluster == nil:
		return fmt.Sprintf("Cluster %s does not exist; the Machine is created when it does", s.sm.Spec.ClusterName)
	case s.clusterLeaves():
		return fmt.Sprintf("Cluster %s is being deleted; no Machine is created for it", s.sm.Spec.ClusterName)
	case s.paused():
		return s.pausedMessage("no machine is created")
	case s.machine == nil:
		return cmp.Or(s.away, s.addressInUse, s.leaving, "Creating the Machine")
	}
	return s.machineReady().message
}

// setRefs sets the references to the Machine, bootstrap and infrastructure objects.
func (s *scope) setRefs() {
	status := &s.sm.Status
	status.MachineRef, status.BootstrapRef, status.InfrastructureRef = nil, nil, nil
	if s.machine == nil {
		status.ProviderID = ""
		return
	}
	status.MachineRef = refTo(s.machine)
	status.MachineRef.UID = s.machine.GetUID()
	if bootstrap, err := capi.BootstrapOf(s.sm, s.machine); err == nil {
		status.BootstrapRef = refTo(bootstrap)
	}
	if infrastructure, err := capi.InfrastructureOf(s.sm, s.machine); err == nil {
		status.InfrastructureRef = refTo(infrastructure)
	}
}

func refTo(object *unstructured.Unstructured) *corev1.ObjectReference {
	return &corev1.ObjectReference{APIVersion: object.GetAPIVersion(), Kind: object.GetKind(), Namespace: object.GetNamespace(), Name: object.GetName()}
}

// wakeAfter returns the time until the next reconcile: the next change of the schedule, or what a
// step waits for. Everything else triggers a reconcile by a watch event.
func (s *scope) wakeAfter() time.Duration {
	if s.fault != nil {
		s.requeueAfter(faultRetryInterval)
	}
	if s.deleting() {
		return s.wake // the times of the schedule are outdated
	}
	for _, edge := range []*metav1.Time{s.sm.Status.NextActivation, s.sm.Status.NextCleanup} {
		if edge != nil {
			s.requeueAfter(min(edge.Sub(s.now), scheduleCheckInterval))
		}
	}
	return s.wake
}

// scheduleCheckInterval is the longest requeue interval for a change of the schedule. Timers do not
// count the time during which the machine of the controller is suspended, and do not follow changes
// of its clock.
const scheduleCheckInterval = 5 * time.Minute

// messageLimit is the maximum length of a message in bytes. The API server accepts eight times as
// much; a part of the message may come from the child cluster.
const messageLimit = 4096

// progress is the reason and message of the condition ShuttingDown. The message is also that of the
// phase.
type progress struct {
	reason, message string
	// stuck reports whether only a user can end the wait.
	stuck bool
}

// wait sets what the shutdown waits for.
func (s *scope) wait(reason, format string, args ...any) {
	s.progress = &progress{reason: reason, message: short(fmt.Sprintf(format, args...))}
}

// short truncates a message to messageLimit. It may contain text of other components, for example of
// a webhook.
func short(text string) string { return strings.ToValidUTF8(text[:min(len(text), messageLimit)], "") }

// requeueAfter requeues the ScheduledMachine after d at the latest.
func (s *scope) requeueAfter(d time.Duration) {
	if s.wake == 0 || d < s.wake {
		s.wake = max(d, time.Millisecond)
	}
}

// progressMessage returns the message about the shutdown.
func (s *scope) progressMessage() string {
	if s.progress == nil {
		return capi.AwaitingMachine
	}
	return s.progress.message
}

func (s *scope) setShuttingDown() {
	current := cmp.Or(s.progress, &progress{})
	s.setWhileTrue(v1alpha1.ConditionShuttingDown, s.progress != nil, current.reason, current.message)
}
