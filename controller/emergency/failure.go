package emergency

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/events"
)

// failureTimeout limits the writes after a failed reconcile, because they delay the retry.
const failureTimeout = 3 * time.Second

// handleFailure follows a failed reconcile of a recorded removal or of the kill switch. It copies the
// hold, creates the events of the removal, and reports an error that persists. The event and the
// metric of that error do not depend on the status, which may be what cannot be written.
func (r *Reconciler) handleFailure(ctx context.Context, cached *v1beta1.ScheduledMachine, cause error) error {
	name := client.ObjectKeyFromObject(cached)
	series := r.failures.Of(name).With(cause, r.Now())
	if series.Persists() && !series.Counted {
		events.APIError(r.Events, cached, series.Message())
	}
	r.failures.Record(r.Metrics, name, series, series.Persists())

	ctx, cancel := context.WithTimeout(ctx, failureTimeout)
	defer cancel()
	// The scope of the failed reconcile may have changes that were not stored.
	s := r.scope(ctx, cached)
	if series.Attempts > 1 { // the first retry must not wait
		r.copyHold(ctx, s)
	}
	if series.Attempts > 1 && s.recorded && s.steps.MachineDeletedAt != nil {
		_, _ = r.awaitEvents(ctx, s) // the removal does not complete without them, and reports an error then
	}
	hasNewCause := series.IsSteady() && s.sm.Status.Message != series.Message()
	outdated := !s.showsFailure() || hasNewCause
	if !s.recorded || !series.Persists() || !outdated {
		return nil
	}
	return r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		status.Message = series.Message()
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: v1beta1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1beta1.ReasonAPIError,
			Message: status.Message, ObservedGeneration: s.sm.Generation,
		})
	})
}

// clearFailure removes a reported error from the status of a removal that makes progress again.
func (r *Reconciler) clearFailure(ctx context.Context, s *scope) error {
	if !s.recorded || s.sm.Status.RemovalUnderWay() == nil || !s.showsFailure() {
		return nil
	}
	return r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) { describe(status, s.sm.Generation) })
}

func (s *scope) showsFailure() bool {
	ready := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionReady)
	return ready != nil && ready.Reason == v1beta1.ReasonAPIError
}
