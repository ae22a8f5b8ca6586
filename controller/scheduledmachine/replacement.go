package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/repair"
)

// The condition Replacement has the reasons Removing, BackingOff and Retrying, in this order.

// recoveryDelay is the age from which a Machine that works resets the backoff.
const recoveryDelay = time.Hour

// beginReplacement stores the decision to replace the Machine. The next reconcile removes it.
func (r *Reconciler) beginReplacement(ctx context.Context, s *scope, reason, cause, remedy string) (wait, error) {
	undecided := s.sm.Status.DeepCopy()
	last := cmp.Or(s.sm.Status.Replacement, &v1beta1.ReplacementStatus{})
	s.sm.Status.Replacement = &v1beta1.ReplacementStatus{
		Attempts: last.Attempts + 1, Reason: reason, FailedAt: metav1.NewTime(s.now).Rfc3339Copy(), Alone: s.decision.Alone,
	}
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionAwaitingNode)
	s.beginShutdown()
	again := "at once"
	if at := s.decision.JoinAt; at.After(s.now) {
		again = "from " + at.UTC().Format(time.RFC3339) + ", or after a change of the spec"
	}
	message := fmt.Sprintf("%s, so it is removed and joins again %s. %s", cause, again, remedy)
	s.set(v1beta1.ConditionReplacement, yes(v1beta1.ReasonRemoving, message))
	err := r.store(ctx, s)
	if err != nil && !r.storedDespite(ctx, s, err) {
		s.sm.Status = *undecided // otherwise the last write of this reconcile could store it without its event
		return wait{}, err
	}
	ctrl.LoggerFrom(ctx).Info("Replacing a broken Machine", "reason", reason)
	events.Replaced(r.Events, s.sm, message)
	r.Metrics.Replacement(reason)
	return wait{reason: v1beta1.ReasonDraining, message: message}, err
}

// storedDespite reports whether status.replacement was stored, and only the answer was lost.
func (r *Reconciler) storedDespite(ctx context.Context, s *scope, err error) bool {
	live := &v1beta1.ScheduledMachine{}
	return !apierrors.IsConflict(err) && r.Live.Get(ctx, key(s.sm), live) == nil && equality.Semantic.DeepEqual(live.Status.Replacement, s.sm.Status.Replacement)
}

// replacing reports whether the Machine is being removed because it is broken.
func (s *scope) replacing() bool {
	return s.isLeaving() && s.condition(v1beta1.ConditionReplacement).reason == v1beta1.ReasonRemoving
}

// updateReplacement sets the reason of the condition Replacement, or removes the condition. Its
// observedGeneration remains that of the spec with which the machine broke.
func updateReplacement(_ context.Context, s *scope) (wait, error) {
	c := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionReplacement)
	switch {
	case s.replacing():
	case c == nil, isRepaired(s), s.machine == nil && isCorrected(s.sm, c):
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionReplacement)
		s.sm.Status.Replacement = nil
	case s.machine != nil:
		c.Reason = v1beta1.ReasonRetrying
		return wait{until: s.machine.GetCreationTimestamp().Add(recoveryDelay)}, nil
	case s.decision.Action == repair.Join:
		c.Reason = v1beta1.ReasonRetrying
	case c.Reason != v1beta1.ReasonRetrying:
		c.Reason = v1beta1.ReasonBackingOff
	}
	return wait{}, nil
}

// isRepaired reports whether Node and agent have worked for long enough, or have made a request.
func isRepaired(s *scope) bool {
	if !s.works() {
		return s.sm.Status.Reclaim.Holds()
	}
	return !s.facts().due() || s.machineAge() >= recoveryDelay
}

// isCorrected reports whether a user has changed the spec since a replacement, or has opted out of the
// agent that was missing. An annotation does not change the generation.
func isCorrected(sm *v1beta1.ScheduledMachine, replacement *metav1.Condition) bool {
	check, _ := sm.AgentCheck()
	last := sm.Status.Replacement
	optedOut := check == v1beta1.AgentCheckOff && last != nil && last.Reason == v1beta1.ReasonAgentNotArmed
	return replacement.ObservedGeneration != sm.Generation || optedOut
}

// recordCreation corrects status.lastScheduledTime after a lost status update, a restore or a move.
func recordCreation(_ context.Context, s *scope) (wait, error) {
	if s.machine == nil {
		return wait{}, nil
	}
	created, last := s.machine.GetCreationTimestamp(), s.sm.Status.LastScheduledTime
	if last == nil || created.Sub(last.Time) > time.Minute {
		s.sm.Status.LastScheduledTime = new(cmp.Or(created, metav1.NewTime(s.now)))
	}
	return wait{}, nil
}
