package emergency

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/status"
)

// errCalledOff is returned if the ScheduledMachine no longer requires the removal.
var errCalledOff = errors.New("the removal was cancelled")

// storeRecord stores status.reclaim or status.termination. The Node and Machine must not be deleted before.
func (r *Reconciler) storeRecord(ctx context.Context, s *scope) error {
	if s.recorded {
		return nil
	}
	err := r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		if s.reclaim != nil {
			status.Reclaim = s.reclaim.DeepCopy()
		} else {
			status.Termination = &v1beta1.Removal{
				NodeName: s.steps.NodeName, NodeUID: s.steps.NodeUID, MachineUID: s.steps.MachineUID, ObservedAt: s.steps.ObservedAt,
			}
		}
		describe(status, s.sm.Generation)
	})
	if err != nil {
		return err
	}
	s.recorded, s.known.steps = true, s.steps
	return nil
}

// describe sets the phase and conditions of a removal in progress.
func describe(status *v1beta1.ScheduledMachineStatus, generation int64) {
	meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionReclaimWaiting)
	status.Phase, status.Message = v1beta1.PhaseEmergencyRemove, "The machine is being removed without drain, because spec.killSwitch is true"
	if held := status.Reclaim; held.Holds() {
		cause := "its owner needs it"
		if reclaim.IsForMemory(held.Reason) {
			cause = "the host is short of memory"
		}
		status.Message = "The machine is being removed without drain, because " + cause + " (" + held.Reason + ")"
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: v1beta1.ConditionReclaimed, Status: metav1.ConditionTrue, Reason: v1beta1.ReasonEmergencyReclaim,
			Message: status.Message, ObservedGeneration: generation,
		})
	}
	meta.SetStatusCondition(&status.Conditions, metav1.Condition{
		Type: v1beta1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1beta1.ReasonEmergencyRemove,
		Message: status.Message, ObservedGeneration: generation,
	})
}

// storeResult stores the times of all steps, which completes the removal.
func (r *Reconciler) storeResult(ctx context.Context, s *scope) error {
	s.steps.MachineGoneAt = r.now()
	err := r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		if s.reclaim != nil {
			status.Reclaim.Removal = withKnownTimes(*s.steps)
		} else {
			status.Termination = new(withKnownTimes(*s.steps))
		}
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionShuttingDown)
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionHostAway)
		agentconfig.NodeGone(s.sm)
	})
	if errors.Is(err, errCalledOff) {
		err = nil // another replica has completed it
	}
	if err == nil {
		*s.known = remembered{written: s.sm.DeepCopy()}
	}
	return err
}

// storeHoldup sets the condition ShuttingDown if only a user can unblock the deletion of the
// Machine. mayWrite is that of hostprobe.Verdict.
func (r *Reconciler) storeHoldup(ctx context.Context, s *scope, holdup capi.Holdup, mayWrite bool) error {
	shown := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionShuttingDown)
	nothingToShow := shown == nil && !holdup.Stuck
	alreadyShown := shown != nil && shown.Message == holdup.Message && s.sm.Status.HostMayWrite == mayWrite
	if nothingToShow || alreadyShown {
		return nil
	}
	condition := metav1.Condition{
		Type: v1beta1.ConditionShuttingDown, Status: metav1.ConditionTrue, Reason: holdup.Reason, Message: holdup.Message, ObservedGeneration: s.sm.Generation,
	}
	wasExempt := shown != nil && (shown.Reason == v1beta1.ReasonHostAway || shown.Reason == v1beta1.ReasonPaused)
	resumes := wasExempt && shown.Reason != holdup.Reason
	return r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		if resumes { // the deadline of the deletion counts from lastTransitionTime
			meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionShuttingDown)
		}
		meta.SetStatusCondition(&status.Conditions, condition)
		if status.HostMayWrite = mayWrite; holdup.Reason != v1beta1.ReasonHostAway {
			meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionHostAway)
			return
		}
		away := condition // a new message keeps the time from which the host is abandoned
		away.Type = v1beta1.ConditionHostAway
		meta.SetStatusCondition(&status.Conditions, away)
	})
}

// storeUnexplained keeps hostprobe.Verdict.Unexplained in the condition AwaitingProgress, so that a
// host that has joined and is not merely off gets reported.
func (r *Reconciler) storeUnexplained(ctx context.Context, s *scope, message string) error {
	const kind = v1beta1.ConditionAwaitingProgress
	if s.child != nil || s.known.connectedAt.IsZero() {
		s.known.connectedAt = *r.now()
	}
	if s.child == nil {
		message = cmp.Or(message, hostprobe.LastUnexplained(s.sm, s.known.connectedAt.Time, r.Now()))
	}
	// A host that has slept between two probes restarts the deadline.
	node := s.node(ctx)
	hasChanged := node != nil && r.within(metav1.NewMicroTime(node.Since), 2*hostprobe.Interval)
	if s.steps.NodeName == "" || hasChanged {
		message = ""
	}
	if shown := cmp.Or(meta.FindStatusCondition(s.sm.Status.Conditions, kind), &metav1.Condition{}); shown.Message == message {
		return nil
	}
	return r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		meta.RemoveStatusCondition(&status.Conditions, kind)
		if message != "" {
			meta.SetStatusCondition(&status.Conditions, metav1.Condition{
				Type: kind, Status: metav1.ConditionTrue, Reason: v1beta1.ReasonHostAway, Message: message, ObservedGeneration: s.sm.Generation,
			})
		}
	})
}

// store applies a change to the status and updates it. After a conflict it applies the change to
// the newer object.
func (r *Reconciler) store(ctx context.Context, s *scope, apply func(*v1beta1.ScheduledMachineStatus)) error {
	for {
		before := s.sm.Status.DeepCopy()
		apply(&s.sm.Status)
		err := r.updateStatus(ctx, s, before)
		if err == nil {
			r.Metrics.Steps(before, &s.sm.Status)
			return nil
		}
		if !apierrors.IsConflict(err) {
			return err
		}
		latest := &v1beta1.ScheduledMachine{}
		if err := r.Live.Get(ctx, client.ObjectKeyFromObject(s.sm), latest); err != nil {
			return fmt.Errorf("reading ScheduledMachine %s after a conflict: %w", s.sm.Name, err)
		}
		if !s.wantedBy(latest) {
			return errCalledOff
		}
		s.sm = latest
	}
}

// wantedBy reports whether the newer object still requires the removal.
func (s *scope) wantedBy(latest *v1beta1.ScheduledMachine) bool {
	stored := latest.Status.RemovalUnderWay()
	switch {
	case latest.UID != s.sm.UID:
		return false
	case s.recorded || stored != nil:
		return stored != nil && stored.MachineUID == s.steps.MachineUID
	case s.reclaim != nil:
		return len(latest.Spec.KillIfCommands) > 0
	}
	return latest.Spec.KillSwitch
}

func (r *Reconciler) updateStatus(ctx context.Context, s *scope, stored *v1beta1.ScheduledMachineStatus) error {
	if err := status.Patch(ctx, r.Client, s.sm, stored); err != nil {
		return fmt.Errorf("storing the status of ScheduledMachine %s: %w", s.sm.Name, err)
	}
	s.known.written = s.sm.DeepCopy()
	return nil
}

// report creates the events of a removal once. machine is nil if it no longer exists.
func (r *Reconciler) report(ctx context.Context, s *scope, machine *unstructured.Unstructured) error {
	if s.known.reported {
		return nil
	}
	first := true
	if s.reclaim != nil {
		note := fmt.Sprintf("Node %s requested its removal (%s): removing it without drain, reclaim %s", s.steps.NodeName, s.reclaim.Reason, s.reclaim.ID)
		var err error
		if first, err = r.warn(ctx, s.sm, s.reclaim.ID, v1beta1.ReasonEmergencyReclaim, note); err != nil {
			return err
		}
	}
	if machine != nil && !capi.BootstrapDataReady(machine) {
		note := fmt.Sprintf("Machine %s was deleted before its bootstrap data existed, so %s %s may remain. "+
			"If it does, the condition %s has the command that removes it", s.sm.Name, s.sm.Spec.InfrastructureSpec.Kind, s.sm.Name, v1beta1.ConditionShuttingDown)
		if _, err := r.warn(ctx, s.sm, string(machine.GetUID())+".early", v1beta1.ReasonDeletedBeforeBootstrap, note); err != nil {
			return err
		}
	}
	if first {
		events.Phase(r.Events, s.sm, "")
	}
	s.known.reported = true
	return nil
}

// warn creates an event with a fixed name, so that a retry does not create it twice; created is
// then false. An event recorder would be asynchronous, could drop the event, and would repeat it
// after a restart.
func (r *Reconciler) warn(ctx context.Context, sm *v1beta1.ScheduledMachine, id, reason, note string) (created bool, err error) {
	event := &eventsv1.Event{
		Namespace: sm.Namespace, Name: sm.Name + "." + id,
		EventTime:           metav1.NewMicroTime(r.Now()),
		ReportingController: "5spot.finos.org/emergency",
		ReportingInstance:   r.Instance,
		Action:              "Reclaim",
		Reason:              reason,
		Note:                note,
		Type:                corev1.EventTypeWarning,
		Regarding:           *events.Regarding(sm),
	}
	err = r.Client.Create(ctx, event)
	switch {
	case apierrors.IsAlreadyExists(err):
		return false, nil
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err):
		// A quota, a policy, or a namespace that is being deleted. The removal must not wait for that.
		ctrl.LoggerFrom(ctx).Info("Event refused", "event", reason, "reason", err.Error())
	case err != nil:
		return false, fmt.Errorf("recording event %s: %w", reason, err)
	}
	return true, nil
}
