package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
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
	peers, err := r.peers(ctx, s)
	if err != nil {
		return wait{}, err
	}
	last := cmp.Or(s.sm.Status.Replacement, &v1alpha1.ReplacementStatus{FailedAt: s.machine.GetCreationTimestamp()})
	s.sm.Status.Replacement = &v1alpha1.ReplacementStatus{
		Attempts: last.Attempts + 1, Reason: reason, FailedAt: metav1.NewTime(s.now).Rfc3339Copy(), Alone: anyBeganToWork(peers, last.FailedAt.Time),
	}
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

// record returns status.replacement. An earlier controller or CustomResourceDefinition stores none.
func (s *scope) record() *v1alpha1.ReplacementStatus {
	return cmp.Or(s.sm.Status.Replacement, &v1alpha1.ReplacementStatus{Attempts: 1})
}

// nextJoin returns the end of the pause: 15, 20, 40, 80 … minutes after the last join.
func (s *scope) nextJoin() time.Time {
	pause := 5 * time.Minute << min(max(s.record().Attempts, 0), 16)
	return cmp.Or(s.sm.Status.LastScheduledTime, &metav1.Time{}).Add(min(max(pause, minJoinBackoff), maxJoinBackoff))
}

// pauseEndsEarly reports whether another machine shows that the cause is gone. While most machines
// are broken none could, so they take turns to try, one every minJoinBackoff.
func (s *scope) pauseEndsEarly(peers []peer) bool {
	own := peerOf(s.sm)
	if !s.reached(own.triedAt.Add(minJoinBackoff)) {
		return false
	}
	if !s.record().Alone && anyBeganToWork(peers, own.failedAt) {
		return true
	}
	broken, working := 1, 0
	for _, p := range peers {
		if p.works {
			working++
		} else if !p.failedAt.IsZero() {
			broken++
		}
		if !s.reached(p.triedAt.Add(minJoinBackoff)) || p.backsOff && cmp.Or(p.triedAt.Compare(own.triedAt), cmp.Compare(p.name, own.name)) < 0 {
			return false
		}
	}
	return isShared(broken, working)
}

func anyBeganToWork(peers []peer, after time.Time) bool {
	return slices.ContainsFunc(peers, func(p peer) bool { return p.works && p.since.After(after) })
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
		check == v1alpha1.AgentCheckOff && s.record().Reason == v1alpha1.ReasonAgentNotArmed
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
func (r *Reconciler) advanceReplacement(ctx context.Context, s *scope) (wait, error) {
	s.recordCreation()
	c := meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
	switch {
	case s.replacing():
	case c == nil, s.machine == nil && s.corrected(c),
		s.sm.Status.Reclaim.Holds(), // Node and agent have worked
		s.works() && (!s.facts().due() || s.machineAge() >= recoveryDelay):
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionReplacement)
		s.sm.Status.Replacement = nil
	case s.machine != nil:
		c.Reason = v1alpha1.ReasonRetrying
		return wait{until: s.machine.GetCreationTimestamp().Add(recoveryDelay)}, nil
	case c.Reason != v1alpha1.ReasonRetrying:
		peers, err := r.peers(ctx, s)
		if c.Reason = v1alpha1.ReasonBackingOff; s.reached(s.nextJoin()) || s.pauseEndsEarly(peers) {
			c.Reason = v1alpha1.ReasonRetrying
		}
		return wait{until: s.next(s.nextJoin(), s.after(healthCheckInterval))}, err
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
