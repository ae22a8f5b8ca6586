package scheduledmachine

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// A host that has proved another SSH host key is recorded in status.refusal and the condition HostUnfit.
// The record does not prevent a wake or a join, because the host must be able to prove its key.

func (s *scope) hasMismatch() bool { return isMismatch(s.sm.Status.Refusal) }

func isMismatch(refusal *v1beta1.RefusalStatus) bool {
	return refusal != nil && refusal.Reason == v1beta1.ReasonHostKeyMismatch
}

func (s *scope) keyAnnotation() string { return short(s.sm.Annotations[v1beta1.HostKeyAnnotation]) }

// recordMismatch applies the result of identifyHost at once, so that every later status update of the
// reconcile includes it. A failed exchange changes nothing.
func (s *scope) recordMismatch() {
	switch {
	case s.host.Proven.Key == hostprobe.Key{}:
	case s.host.Mismatch():
		if !s.hasMismatch() {
			meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionHostUnfit) // another cause has another time
			s.sm.Status.Refusal = &v1beta1.RefusalStatus{
				Reason: v1beta1.ReasonHostKeyMismatch, Address: s.host.Proven.Address, HostKey: s.keyAnnotation(),
				Since: metav1.NewTime(s.now).Rfc3339Copy(),
			}
		}
		s.set(v1beta1.ConditionHostUnfit, yes(v1beta1.ReasonHostKeyMismatch, s.host.Unverified))
	case s.hasMismatch():
		s.forgetRefusal()
	}
}

// expireMismatch ends the record when a user has changed what it was about. The pause of the waking that
// it has caused ends with it.
func (r *Reconciler) expireMismatch(_ context.Context, s *scope) (wait, error) {
	if !s.hasMismatch() {
		return wait{}, nil
	}
	known := s.sm.Status.Refusal
	changed := known.Address != hostprobe.AddressOf(s.sm) || known.HostKey != s.keyAnnotation()
	edited := changed && !s.isOtherHostSetUp()                                                   // that computer has to leave first
	explained := s.condition(v1beta1.ConditionHostUnfit).reason == v1beta1.ReasonHostKeyMismatch // the fingerprints are only there
	if s.mismatchEnded = edited || !explained || !r.Hosts.ChecksKeys(); s.mismatchEnded {
		s.forgetRefusal()
	}
	return wait{}, nil
}

// storeEndOfMismatch has to succeed before a Machine is created. With the old record, the right host
// would count as another computer as soon as it is set up.
func (r *Reconciler) storeEndOfMismatch(ctx context.Context, s *scope) error {
	if !isMismatch(s.stored.Refusal) {
		return nil
	}
	return r.store(ctx, s)
}

// isOtherHostSetUp reports whether the provider has set up a computer with another key. Its Machine is
// removed without a grace period, even if its Node has registered since.
func (s *scope) isOtherHostSetUp() bool {
	return s.hasMismatch() && s.machine != nil && isSetUp(s.machine)
}

// keyObjection returns the message of a ban because of the host key, or "".
func (s *scope) keyObjection() string {
	if s.isOtherHostSetUp() {
		return s.condition(v1beta1.ConditionHostUnfit).message
	}
	return s.host.Unverified
}
