package emergency

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const (
	// holdLimit is the maximum hold of a machine that is reclaimed repeatedly.
	holdLimit = 7 * 24 * time.Hour
	// minRepeatDelay is the minimum hold after a repeated reclaim.
	minRepeatDelay = 10 * time.Minute
	// repeatLimit is the time for a reclaim that counts as repeated: from the end of the last hold
	// until the Machine is created, and from the join until the machine is reclaimed. In between,
	// the host can refuse to join for any time.
	repeatLimit = time.Hour

	// memoryDelay is the hold after a first reclaim for memory. It is short, because a shortage does not
	// show that the owner is at the desk, and the next join computes the default reserve again.
	memoryDelay = 30 * time.Minute
	// memoryRepeatLimit is the time after the end of a hold for memory in which another reclaim for
	// memory counts as repeated. Pods can take hours to fill a host whose reserve is too small.
	memoryRepeatLimit = 12 * time.Hour
	// memoryHoldLimit is the maximum hold after repeated reclaims for memory, unless returnAfter is longer.
	memoryHoldLimit = 12 * time.Hour
)

// returnsAt returns when the machine is released automatically, or nil if it is not.
func returnsAt(sm *v1beta1.ScheduledMachine, reason string, created, joined, now time.Time) *metav1.Time {
	if !sm.Spec.Returns() {
		return nil
	}
	returnAfter, last := sm.Spec.ReturnDelay(), sm.Status.Reclaim
	repeated := releasedWithin(last, repeatLimit, created) && now.Sub(joined) < repeatLimit
	repeatsOtherReason := repeated && !reclaim.IsForMemory(last.Reason)
	hold := returnAfter
	switch {
	case reclaim.IsForMemory(reason) && !repeatsOtherReason:
		hold = memoryHold(returnAfter, last, now)
	case repeated:
		hold = doubledHold(last, returnAfter, holdLimit)
	}
	return new(metav1.NewTime(now.Add(hold)))
}

// memoryHold returns the hold after a reclaim for memory. last is the previous reclaim, or nil.
func memoryHold(returnAfter time.Duration, last *v1beta1.ReclaimStatus, now time.Time) time.Duration {
	first := min(returnAfter, memoryDelay)
	if releasedWithin(last, memoryRepeatLimit, now) && reclaim.IsForMemory(last.Reason) {
		return doubledHold(last, first, max(returnAfter, memoryHoldLimit))
	}
	return first
}

// releasedWithin reports whether a hold has ended less than limit before a time. last may be nil.
func releasedWithin(last *v1beta1.ReclaimStatus, limit time.Duration, at time.Time) bool {
	return last != nil && last.ReleasedAt != nil && at.Sub(last.ReleasedAt.Time) < limit
}

// doubledHold returns twice the time that a released hold has lasted, within the given bounds and
// at least minRepeatDelay.
func doubledHold(last *v1beta1.ReclaimStatus, shortest, longest time.Duration) time.Duration {
	return min(max(2*last.ReleasedAt.Sub(last.ObservedAt.Time), shortest, minRepeatDelay), longest)
}
