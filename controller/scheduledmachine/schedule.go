package scheduledmachine

import (
	"context"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/schedule"
	"5spot.finos.org/node-reclaim/controller/spotschedule"
)

// readSchedule sets whether the schedule is open, and when that changes.
func (r *Reconciler) readSchedule(ctx context.Context, s *scope) (_ wait, err error) {
	if s.deleted() {
		return wait{}, nil // an invalid schedule must not block the deletion
	}
	status := &s.sm.Status
	defer func() { r.Metrics.Evaluated(status.InSchedule, err) }()
	if s.schedule, err = schedule.Parse(s.sm.Spec.Schedule); err != nil {
		status.InSchedule, status.NextActivation, status.NextCleanup = false, nil, nil
		return wait{}, &Fault{Reason: v1beta1.ReasonInvalidSchedule, Message: err.Error()}
	}
	poll, err := r.readProvider(ctx, s)
	if err != nil {
		return wait{}, err
	}
	status.InSchedule = s.schedule.Active(s.now)
	status.NextActivation = edge(s.schedule.NextStart(s.now))
	status.NextCleanup = edge(s.schedule.NextEnd(s.now))
	return poll, nil
}

// readProvider completes a schedule that is a reference. An error of the API server only ends the
// reconcile if there is nothing to decide on, so that a broken provider does not block a removal.
func (r *Reconciler) readProvider(ctx context.Context, s *scope) (wait, error) {
	answer, err := spotschedule.Resolve(ctx, r.Live, s.sm, s.schedule, s.now)
	s.schedule, s.sm.Status.SpotSchedule = answer.Schedule, answer.Status
	switch ref := s.sm.Spec.Schedule; {
	case !ref.IsReference():
	case err != nil && answer.Status == nil && s.sm.Spec.IsEnabled():
		return wait{}, err
	case err != nil:
		ctrl.LoggerFrom(ctx).Error(err, "Reading a schedule provider failed; using its last known state")
		return wait{until: s.after(faultRetryInterval)}, nil
	case answer.Status.Reason == v1beta1.ReasonProviderCRDNotInstalled, answer.Status.Reason == v1beta1.ReasonProviderForbidden,
		!r.Providers.watch(ctx, schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)):
		return wait{until: s.after(faultRetryInterval)}, nil
	default:
		return wait{until: s.after(scheduleCheckInterval)}, nil // the watch may stall
	}
	return wait{}, nil
}

func edge(t time.Time, ok bool) *metav1.Time {
	if !ok {
		return nil
	}
	return &metav1.Time{Time: t}
}

// setSpecConditions sets the conditions that follow from the spec and its schedule provider.
func (s *scope) setSpecConditions() {
	s.set(v1beta1.ConditionScheduled, s.scheduled())
	switch provider := s.sm.Status.SpotSchedule; {
	case provider == nil || provider.Reason == "":
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionSpotScheduleResolved)
	case provider.Resolved:
		s.set(v1beta1.ConditionSpotScheduleResolved, yes(provider.Reason, provider.Message))
	default:
		s.set(v1beta1.ConditionSpotScheduleResolved, no(provider.Reason, provider.Message))
	}
	s.setWhileTrue(v1beta1.ConditionNotActedUpon, s.sm.Spec.Kata != nil, v1beta1.ReasonKataNotSupported,
		"spec.kata is ignored: no containerd configuration is written to the host. Deliver it with spec.bootstrapSpec, and remove spec.kata")
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, "ReferencesValid") // of the Rust version; it would never change
}

// scheduled returns the condition Scheduled.
func (s *scope) scheduled() verdict {
	status := s.sm.Status
	switch {
	case s.faultReason() == v1beta1.ReasonInvalidSchedule:
		return unknown(v1beta1.ReasonInvalidSchedule, s.fault.Error())
	case !s.sm.Spec.IsEnabled():
		return no(v1beta1.ReasonScheduleDisabled, s.sm.Spec.DisabledBy()+" is false")
	case status.InSchedule:
		return yes(v1beta1.ReasonInSchedule, s.scheduleMessage("In schedule", status.NextCleanup, "Always in schedule"))
	case s.sm.Spec.Schedule.IsEmpty():
		return no(v1beta1.ReasonOutOfSchedule, s.scheduleMessage("Out of schedule", status.NextActivation,
			"Out of schedule; spec.schedule has no hours. To lend the machine, add windows or set openUntil"))
	}
	return no(v1beta1.ReasonOutOfSchedule, s.scheduleMessage("Out of schedule", status.NextActivation, "Out of schedule; the schedule does not open again"))
}

// scheduleMessage returns the state of the schedule, until when it lasts, and what decides it.
func (s *scope) scheduleMessage(state string, until *metav1.Time, endless string) string {
	var provider string
	if answer := s.sm.Status.SpotSchedule; answer != nil {
		provider = answer.Message
	}
	switch {
	case until != nil:
		state += " until " + until.UTC().Format(time.RFC3339)
	case provider == "":
		state = endless
	}
	if entry := s.schedule.Excepted(s.now); entry != "" {
		state += ", because spec.schedule.except lists " + entry
	}
	return strings.Join(slices.DeleteFunc([]string{state, provider, s.schedule.Warning()}, func(text string) bool { return text == "" }), ". ")
}
