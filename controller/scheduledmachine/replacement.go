package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/events"
)

const (
	// Limits of the time between two joins of a broken machine.
	minJoinBackoff = 15 * time.Minute
	maxJoinBackoff = 24 * time.Hour
	// recoveryDelay is the age from which a Machine that works resets that backoff.
	recoveryDelay = time.Hour
)

// beginReplacement stores the decision to replace the Machine. The next reconcile removes it.
func (r *Reconciler) beginReplacement(ctx context.Context, s *scope, reason, cause, remedy string) (wait, error) {
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionAwaitingNode)
	s.beginShutdown()
	again := "at once"
	if next := s.nextJoin(); next.After(s.now) {
		again = "from " + next.UTC().Format(time.RFC3339) + ", or after a change of the spec"
	}
	message := fmt.Sprintf("%s, so it is removed and joins again %s. %s", cause, again, remedy)
	s.set(v1alpha1.ConditionReplacement, yes(v1alpha1.ReasonRemoving, message))
	if err := r.store(ctx, s); err != nil {
		return wait{}, err
	}
	ctrl.LoggerFrom(ctx).Info("Replacing a broken Machine", "reason", reason)
	events.Replaced(r.Events, s.sm, message)
	r.Metrics.Replacement(reason)
	return wait{reason: v1alpha1.ReasonDraining, message: message}, nil
}

// nextJoin returns the earliest time for the next Machine. The interval between two joins grows by
// the time since the first failure, so it doubles without a stored counter.
func (s *scope) nextJoin() time.Time {
	last := s.sm.Status.LastScheduledTime
	if last == nil {
		return s.now
	}
	brokenFor := max(last.Sub(s.since(v1alpha1.ConditionReplacement)), 0)
	return last.Add(min(minJoinBackoff+brokenFor, maxJoinBackoff))
}

// replacing reports whether the Machine is being removed because it is broken.
func (s *scope) replacing() bool {
	record := s.sm.Status.Shutdown
	return s.machine != nil && record != nil && record.MachineUID == s.machine.GetUID() &&
		s.condition(v1alpha1.ConditionReplacement).reason == v1alpha1.ReasonRemoving
}

// corrected reports whether a user has changed the spec since a replacement, or has opted out of the
// agent that was missing. An annotation does not change the generation.
func (s *scope) corrected(replacement *metav1.Condition) bool {
	check, _ := s.sm.AgentCheck()
	return replacement.ObservedGeneration != s.sm.Generation ||
		check == v1alpha1.AgentCheckOff && strings.HasPrefix(replacement.Message, causePrefix+armedAgent)
}

// awaitBackoff delays the Machine that follows a broken one. advanceReplacement ends the wait.
func awaitBackoff(_ context.Context, s *scope) (wait, error) {
	if c := s.condition(v1alpha1.ConditionReplacement); c.reason == v1alpha1.ReasonBackingOff {
		return wait{message: c.message}, nil
	}
	return wait{}, nil
}

// advanceReplacement sets the reason of the condition Replacement, or removes the condition. Its
// observedGeneration remains that of the spec with which the machine broke.
func advanceReplacement(_ context.Context, s *scope) (wait, error) {
	s.recordCreation()
	c := meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
	switch {
	case c == nil || s.replacing():
	case s.machine == nil && s.corrected(c),
		s.sm.Status.Reclaim.Holds(), // Node and agent have worked
		s.works() && (!s.facts().due() || s.reached(s.machine.GetCreationTimestamp().Add(recoveryDelay))):
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
	case s.machine == nil && c.Reason != v1alpha1.ReasonRetrying && !s.reached(s.nextJoin()):
		c.Reason = v1alpha1.ReasonBackingOff
		return wait{until: s.nextJoin()}, nil
	case s.works():
		c.Reason = v1alpha1.ReasonRetrying
		return wait{until: s.machine.GetCreationTimestamp().Add(recoveryDelay)}, nil
	default:
		c.Reason = v1alpha1.ReasonRetrying
	}
	return wait{}, nil
}

// recordCreation corrects status.lastScheduledTime after a lost status update, a restore or a move.
func (s *scope) recordCreation() {
	if s.machine == nil {
		return
	}
	created, last := s.machine.GetCreationTimestamp(), s.sm.Status.LastScheduledTime
	if last == nil || created.Sub(last.Time) > time.Minute {
		s.sm.Status.LastScheduledTime = new(cmp.Or(created, metav1.NewTime(s.now)))
	}
}
