package emergency

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
)

// returnsAt returns when the machine is released automatically, or nil if it is not.
func returnsAt(sm *v1beta1.ScheduledMachine, created, joined, now time.Time) *metav1.Time {
	if !sm.Spec.Returns() {
		return nil
	}
	hold := sm.Spec.ReturnDelay()
	if last := sm.Status.Reclaim; last != nil && last.ReleasedAt != nil &&
		created.Sub(last.ReleasedAt.Time) < repeatLimit && now.Sub(joined) < repeatLimit {
		hold = min(max(hold, 2*last.ReleasedAt.Sub(last.ObservedAt.Time), minRepeatDelay), holdLimit)
	}
	at := metav1.NewTime(now.Add(hold))
	return &at
}
