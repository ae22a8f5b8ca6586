package emergency

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// doneAt returns the time for a step that is complete. If this process has resumed the removal and
// found the step done, only the previous process knew the time, and the result is the zero time.
func (r *Reconciler) doneAt(s *scope, foundDone bool) *metav1.MicroTime {
	if s.known.resumed && foundDone {
		return &metav1.MicroTime{}
	}
	return r.now()
}

// withKnownTimes returns the steps without the zero times of doneAt.
func withKnownTimes(steps v1beta1.Removal) v1beta1.Removal {
	for _, at := range []**metav1.MicroTime{&steps.CordonedAt, &steps.PodsDeletedAt, &steps.NodeDeletedAt, &steps.PodsGoneAt, &steps.MachineDeletedAt} {
		if (*at).IsZero() {
			*at = nil
		}
	}
	return steps
}
