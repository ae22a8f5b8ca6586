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
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/events"
)

const (
	// Limits of the time between two joins of a broken machine.
	minJoinBackoff = 15 * time.Minute
	maxJoinBackoff = 24 * time.Hour
	// recoveryDelay is the age from which a Machine that works resets that backoff.
	recoveryDelay = time.Hour
	// replacementDrainLimit limits the drain of a broken machine. Its owner cannot end a drain that a
	// PodDisruptionBudget blocks, because there may be no agent.
	replacementDrainLimit = time.Minute
)

// beginReplacement stores the decision to replace the Machine. The next reconcile removes it.
func (r *Reconciler) beginReplacement(ctx context.Context, s *scope, reason, cause, remedy string) error {
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionAwaitingNode)
	s.beginShutdown()
	again := "at once"
	if next := s.nextJoin(); next.After(s.now) {
		again = "from " + next.UTC().Format(time.RFC3339) + ", or after a change of the spec"
	}
	message := fmt.Sprintf("%s, so it is removed and joins again %s. %s", cause, again, remedy)
	s.set(v1alpha1.ConditionReplacement, yes(v1alpha1.ReasonRemoving, message))
	s.wait(v1alpha1.ReasonDraining, "%s", message)
	if err := r.store(ctx, s); err != nil {
		return err
	}
	ctrl.LoggerFrom(ctx).Info("Replacing a broken Machine", "reason", reason)
	events.Replaced(r.Events, s.sm, message)
	r.Metrics.Replacement(reason)
	return nil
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

// hurries reports whether the shutdown has no grace period and a short drain: in a replacement, and
// if the agent is lost during an ordinary shutdown, which may take days.
func (s *scope) hurries() bool {
	return s.replacing() || s.unarmed() && !s.predatesAgentCheck() &&
		s.over(s.since(v1alpha1.ConditionAgentReady).Add(agentTimeout)) && s.over(agentconfig.TaintedAt(s.node).Add(agentTimeout))
}

// corrected reports whether a user has changed the spec since a replacement, or has opted out of the
// agent that was missing. An annotation does not change the generation.
func (s *scope) corrected(replacement *metav1.Condition) bool {
	check, _ := s.sm.AgentCheck()
	return replacement.ObservedGeneration != s.sm.Generation ||
		check == v1alpha1.AgentCheckOff && strings.HasPrefix(replacement.Message, causePrefix+armedAgent)
}

// backingOff reports whether the next Machine has to wait.
func (s *scope) backingOff() bool {
	return s.condition(v1alpha1.ConditionReplacement).reason == v1alpha1.ReasonBackingOff
}

// advanceReplacement sets the reason of the condition Replacement, or removes the condition. Its
// observedGeneration remains that of the spec with which the machine broke.
func advanceReplacement(_ context.Context, s *scope) error {
	s.recordCreation()
	c := meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
	switch {
	case c == nil || s.replacing():
	case s.machine == nil && s.corrected(c),
		s.sm.Status.Reclaim.Holds(), // Node and agent have worked
		s.works() && (!s.due() || s.over(s.machine.GetCreationTimestamp().Add(recoveryDelay))):
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
	case s.machine == nil && c.Reason != v1alpha1.ReasonRetrying && !s.over(s.nextJoin()):
		c.Reason = v1alpha1.ReasonBackingOff
	default:
		c.Reason = v1alpha1.ReasonRetrying
	}
	return nil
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
