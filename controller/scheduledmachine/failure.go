package scheduledmachine

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/events"
)

// Every reconcile ends in conclude, so a step only has to return its error.

const (
	// An API error persists if failureAttempts reconciles in a row have failed, over failureDelay.
	failureDelay    = 30 * time.Second
	failureAttempts = 3
	// newCauseDelay is how long the text of an error has to be the same until it replaces that in the
	// status. Many texts have a port or an ID, and each retry would write the status again.
	newCauseDelay = time.Minute
)

// failure is a series of reconciles that ended in an API error or a rejection.
type failure struct {
	attempts    int
	first, last time.Time
	// cause has been the text of the error since causeSince.
	cause      string
	causeSince time.Time
	// counted reports whether the metric has this machine.
	counted bool
}

// failures has the failure of each ScheduledMachine that has one. Only one worker at a time has a name.
type failures struct {
	byName sync.Map
	// createdAt is when the last Machine was created, in Unix nanoseconds.
	createdAt atomic.Int64
}

func (f *failures) of(name types.NamespacedName) failure {
	stored, _ := f.byName.Load(name)
	found, _ := stored.(failure)
	return found
}

// with returns the series after a further error. A conflict changes nothing.
func (f failure) with(err error, now time.Time) failure {
	if apierrors.IsConflict(err) {
		return f
	}
	if f.attempts == 0 {
		f.first = now
	}
	if cause := describeError(err); cause != f.cause {
		f.cause, f.causeSince = cause, now
	}
	f.attempts, f.last = f.attempts+1, now
	return f
}

func (f failure) persists() bool {
	return f.attempts >= failureAttempts && f.last.Sub(f.first) >= failureDelay
}

// isSteady reports whether the cause may replace an earlier one.
func (f failure) isSteady() bool { return f.last.Sub(f.causeSince) >= newCauseDelay }

func (f failure) message() string { return "The controller's requests keep failing: " + f.cause }

// conclude writes the status, and reports an error that persists. It returns the errors to retry.
func (r *Reconciler) conclude(ctx context.Context, s *scope, current row) error {
	known := r.failures.of(key(s.sm))
	if r.awaitsNextAttempt(s, known) {
		return nil
	}
	var rejection error
	if s.faultReason() == v1alpha1.ReasonRefused {
		rejection = s.fault
		s.keepRejection(known.with(rejection, s.now))
	}
	s.updateStatus(current)
	err := ofChild(s.taintErr)
	if retry(s.fault) {
		err = s.fault
	}
	if err != nil {
		s.showAPIError(known.with(err, s.now))
	}
	s.showWaitingOwner()
	err = errors.Join(err, r.save(ctx, s))
	switch {
	case err != nil:
		r.recordError(s.before, known.with(err, s.now))
	case rejection != nil:
		r.recordFailure(key(s.sm), known.with(rejection, s.now), false) // it has the phase Error
	default:
		r.forgetFailure(key(s.sm))
	}
	return err
}

// awaitsNextAttempt reports whether a machine whose creation has failed is in the join queue again.
// Its status then stays, unless the creation of another Machine shows that the cause may be gone.
func (r *Reconciler) awaitsNextAttempt(s *scope, known failure) bool {
	if known.attempts == 0 || s.fault != nil || r.failures.createdAt.Load() > known.last.UnixNano() {
		return false
	}
	queued, _ := r.Joins.state(key(s.sm))
	return queued && s.showsAttempt()
}

// showsAttempt reports whether the stored status shows the join queue or a failed creation. It does
// not if the request that has failed was the update of the status.
func (s *scope) showsAttempt() bool {
	ready := s.condition(v1alpha1.ConditionReady)
	return ready.reason == v1alpha1.ReasonAPIError || ready.reason == v1alpha1.ReasonRefused ||
		ready.message == queuedMessage || strings.HasPrefix(ready.message, retryingPrefix)
}

// keepRejection keeps the stored text of a rejection of the same spec.
func (s *scope) keepRejection(f failure) {
	was := meta.FindStatusCondition(s.before.Status.Conditions, v1alpha1.ConditionStalled)
	if was != nil && was.Reason == v1alpha1.ReasonRefused && was.ObservedGeneration == s.sm.Generation && !f.isSteady() {
		s.fault = &Fault{Reason: was.Reason, Message: was.Message}
	}
}

// showAPIError sets the condition Ready if the error persists. A reason that is stored stays, also after
// a restart. Package emergency reads the reasons for a foreign Machine, so these stay, too.
func (s *scope) showAPIError(f failure) {
	var message string
	switch was := meta.FindStatusCondition(s.before.Status.Conditions, v1alpha1.ConditionReady); {
	case was != nil && (was.Reason == v1alpha1.ReasonNameTaken || was.Reason == v1alpha1.ReasonOtherName):
		return
	case was != nil && was.Reason == v1alpha1.ReasonAPIError && !f.isSteady():
		message = was.Message
	case f.persists():
		message = short(f.message())
	default:
		return
	}
	s.set(v1alpha1.ConditionReady, no(v1alpha1.ReasonAPIError, message))
	s.sm.Status.Message = message
}

// recordError stores a series that ends in an API error. Event and metric do not depend on the status,
// which may be what cannot be written.
func (r *Reconciler) recordError(sm *v1alpha1.ScheduledMachine, f failure) {
	if f.persists() && !f.counted {
		events.APIError(r.Events, sm, f.message())
	}
	r.recordFailure(key(sm), f, f.persists())
}

func (r *Reconciler) recordFailure(name types.NamespacedName, f failure, count bool) {
	switch {
	case count && !f.counted:
		r.Metrics.AddFailing(1)
	case !count && f.counted:
		r.Metrics.AddFailing(-1)
	}
	f.counted = count
	r.failures.byName.Store(name, f)
}

func (r *Reconciler) forgetFailure(name types.NamespacedName) {
	if stored, found := r.failures.byName.LoadAndDelete(name); found && stored.(failure).counted {
		r.Metrics.AddFailing(-1)
	}
}

// childError is an error of a child cluster. Its text is only for the log; see childcluster.Explain.
type childError struct{ error }

func (e childError) Unwrap() error { return e.error }

// ofChild marks an error of a request to a child cluster. It returns nil for nil.
func ofChild(err error) error {
	if err == nil {
		return nil
	}
	return childError{err}
}

// describeError returns the text of an error for the status.
func describeError(err error) string {
	if child := (childError{}); errors.As(err, &child) {
		return childcluster.Explain(child.error).Error()
	}
	return err.Error()
}
