package scheduledmachine

import (
	"context"
	"errors"
	"sync/atomic"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/failure"
)

// Every reconcile ends in conclude, so a step only has to return its error.

// failures has the reconciles that ended in an API error or a rejection.
type failures struct {
	failure.Tracker
	// createdAt is when the last Machine was created, in Unix nanoseconds.
	createdAt atomic.Int64
}

// conclude writes the status, and reports an error that persists. It returns the errors to retry.
func (r *Reconciler) conclude(ctx context.Context, s *scope, current row) error {
	known := r.failures.Of(key(s.sm))
	if r.awaitsNextAttempt(s, known) {
		return nil
	}
	var rejection error
	if s.faultReason() == v1beta1.ReasonRefused {
		rejection = s.fault
		s.keepRejection(known.With(rejection, s.now))
	}
	s.updateStatus(current)
	err := failure.OfChild(s.taintErr)
	if retry(s.fault) {
		err = s.fault
	}
	if err != nil {
		s.showAPIError(known.With(err, s.now))
	}
	s.showWaitingOwner()
	err = errors.Join(err, r.save(ctx, s))
	switch {
	case err != nil:
		r.recordError(s.before, known.With(err, s.now))
	case rejection != nil:
		r.recordFailure(key(s.sm), known.With(rejection, s.now), false) // it has the phase Error
	default:
		r.forgetFailure(key(s.sm))
	}
	return err
}

// awaitsNextAttempt reports whether a machine whose creation has failed is in the join queue again.
// Its status then stays, unless the creation of another Machine shows that the cause may be gone.
func (r *Reconciler) awaitsNextAttempt(s *scope, known failure.Series) bool {
	if known.Attempts == 0 || s.fault != nil || r.failures.createdAt.Load() > known.Last.UnixNano() {
		return false
	}
	queued, _ := r.Joins.state(key(s.sm))
	return queued && s.showsAttempt()
}

// showsAttempt reports whether the stored status shows a machine that is due, or a failed creation. It
// may not if the request that has failed was the update of the status.
func (s *scope) showsAttempt() bool {
	reason := s.condition(v1beta1.ConditionReady).reason
	isDue := reason == v1beta1.ReasonPending && s.condition(v1beta1.ConditionHostAway) == verdict{}
	return isDue || reason == v1beta1.ReasonAPIError || reason == v1beta1.ReasonRefused
}

// keepRejection keeps the stored text of a rejection of the same spec.
func (s *scope) keepRejection(f failure.Series) {
	was := meta.FindStatusCondition(s.before.Status.Conditions, v1beta1.ConditionStalled)
	if was != nil && was.Reason == v1beta1.ReasonRefused && was.ObservedGeneration == s.sm.Generation && !f.IsSteady() {
		s.fault = &Fault{Reason: was.Reason, Message: was.Message}
	}
}

// showAPIError sets the condition Ready if the error persists. A reason that is stored stays, also after
// a restart. Package emergency reads the reasons for a foreign Machine, so these stay, too.
func (s *scope) showAPIError(f failure.Series) {
	var message string
	switch was := meta.FindStatusCondition(s.before.Status.Conditions, v1beta1.ConditionReady); {
	case was != nil && (was.Reason == v1beta1.ReasonNameTaken || was.Reason == v1beta1.ReasonOtherName):
		return
	case was != nil && was.Reason == v1beta1.ReasonAPIError && !f.IsSteady():
		message = was.Message
	case f.Persists():
		message = f.Message()
	default:
		return
	}
	s.set(v1beta1.ConditionReady, no(v1beta1.ReasonAPIError, message))
	s.sm.Status.Message = message
}

// recordError stores a series that ends in an API error. Event and metric do not depend on the status,
// which may be what cannot be written.
func (r *Reconciler) recordError(sm *v1beta1.ScheduledMachine, f failure.Series) {
	if f.Persists() && !f.Counted {
		events.APIError(r.Events, sm, f.Message())
	}
	r.recordFailure(key(sm), f, f.Persists())
}

func (r *Reconciler) recordFailure(name types.NamespacedName, f failure.Series, count bool) {
	r.failures.Record(r.Metrics, name, f, count)
}

func (r *Reconciler) forgetFailure(name types.NamespacedName) { r.failures.Forget(r.Metrics, name) }
