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
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/repair"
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
	events.Blocked(r.Events, s.sm, s.before.Status.Conditions)
	events.Hold(r.Events, s.sm, s.before.Status.Reclaim)
	r.Metrics.Return(s.before.Status.Reclaim, s.sm.Status.Reclaim)
	return nil
}

// errStoring marks errors of the management cluster during a drain, whose other errors are those of
// the child cluster.
var errStoring = errors.New("updating the status")

// store updates the status if it changed, and reports a drain whose end it has stored.
func (r *Reconciler) store(ctx context.Context, s *scope) error {
	if equality.Semantic.DeepEqual(*s.stored, s.sm.Status) {
		return nil
	}
	if err := status.Patch(ctx, r.Client, s.sm, s.stored); err != nil {
		if !apierrors.IsConflict(err) {
			r.reportStoredDrain(ctx, s)
		}
		return fmt.Errorf("%w: %w", errStoring, err)
	}
	if hasDrainEnded(&s.sm.Status) {
		r.reportDrain(s, s.drainResult())
	}
	s.stored = s.sm.Status.DeepCopy()
	return nil
}

// updateStatus sets phase, references and conditions from the row of the state and the results of
// its steps. A Fault has the phase Error in every state.
func (s *scope) updateStatus(current row) {
	if retry(s.fault) {
		s.withdrawReady()
		return // after an API error the facts are incomplete
	}
	status := &s.sm.Status
	status.ObservedGeneration = s.sm.Generation
	if s.machine == nil && s.fault == nil {
		status.Shutdown = nil
	}
	s.setRefs()
	message := s.waiting.message
	if current.phase == v1beta1.PhaseShuttingDown {
		message = cmp.Or(message, capi.AwaitingMachine)
	}
	if s.fault != nil {
		current.phase, current.reason, message = v1beta1.PhaseError, s.faultReason(), s.fault.Error()
	}
	status.Phase, status.Ready = current.phase, current.phase == v1beta1.PhaseActive
	s.setConditions(current, message)
	status.Message = s.withWakeSuspension(cmp.Or(short(message), s.condition(v1beta1.ConditionReady).message))
}

// setRefs sets the references to the Machine, bootstrap and infrastructure objects.
func (s *scope) setRefs() {
	status := &s.sm.Status
	status.MachineRef, status.BootstrapRef, status.InfrastructureRef = nil, nil, nil
	if s.machine == nil {
		status.ProviderID = ""
		return
	}
	status.LastKubeletPort = s.machine.GetAnnotations()[v1beta1.KubeletPortAnnotation]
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

// requeueAfter returns the time until the next reconcile: the next change of the schedule, or what a
// step waits for. It returns 0 if only a watch event can change something.
func (s *scope) requeueAfter() time.Duration {
	at := s.requeue
	if s.fault != nil {
		at = s.next(at, s.after(faultRetryInterval))
	}
	for _, edge := range []*metav1.Time{s.sm.Status.NextActivation, s.sm.Status.NextCleanup} {
		if edge != nil && !s.deleted() { // otherwise the schedule is no longer evaluated
			at = s.next(at, edge.Time, s.after(scheduleCheckInterval))
		}
	}
	return max(at.Sub(s.now), 0)
}

// scheduleCheckInterval is the longest requeue interval for a change of the schedule. Timers do not
// count the time during which the machine of the controller is suspended, and do not follow changes
// of its clock.
const scheduleCheckInterval = 5 * time.Minute

// messageLimit is the maximum length of a message in bytes. The API server accepts eight times as
// much; a part of the message may come from the child cluster.
const messageLimit = 4096

// short truncates a message to messageLimit. It may contain text of other components, for example of
// a webhook.
func short(text string) string { return strings.ToValidUTF8(text[:min(len(text), messageLimit)], "") }

// flaps reports whether the phase changes only because the Node's readiness has changed again
// within repair.NodeTimeout. An event for each such change would displace all others.
func (s *scope) flaps() bool {
	was, is := s.before.Status.Phase, s.sm.Status.Phase
	last := meta.FindStatusCondition(s.before.Status.Conditions, v1beta1.ConditionMachineReady)
	lost := was == v1beta1.PhaseActive && is == v1beta1.PhasePending
	regained := was == v1beta1.PhasePending && is == v1beta1.PhaseActive
	if !lost && !regained {
		return false
	}
	return s.node != nil && s.before.Status.NodeRef != nil && last != nil &&
		s.now.Sub(last.LastTransitionTime.Time) < min(repair.NodeTimeout, s.machineAge()-time.Second)
}
