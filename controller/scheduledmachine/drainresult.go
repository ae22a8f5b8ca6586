package scheduledmachine

import (
	"cmp"
	"context"
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/internal/times"
)

// recordTimeout stores the end of a drain before its remaining pods are deleted, so that it is reported
// once. It returns a conflict if the spec has changed, which repeats the reconcile with the new one.
func (r *Reconciler) recordTimeout(ctx context.Context, s *scope, pods []metav1.PartialObjectMetadata) error {
	if len(pods) == 0 && s.condition(v1beta1.ConditionShuttingDown).reason != v1beta1.ReasonDraining {
		return nil
	}
	if same, err := r.isUnchanged(ctx, s); err != nil || !same {
		return cmp.Or[error](err, apierrors.NewConflict(schema.GroupResource{Resource: "scheduledmachines"}, s.sm.Name, errors.New("it has changed")))
	}
	if s.state() != leaving || hasDrainEnded(&s.sm.Status) {
		return nil
	}
	for i := range pods {
		s.deletedPods = append(s.deletedPods, pods[i].Namespace+"/"+pods[i].Name)
	}
	s.sm.Status.Shutdown.DrainedAt = new(times.Micro(s.now))
	if err := r.store(ctx, s); apierrors.IsConflict(err) {
		return err
	}
	return nil // another error must not keep pods on the host; the end of the reconcile stores again
}

// hasDrainEnded reports whether status.shutdown.drainedAt is set. That field has three meanings:
//   - It ends the drain. drainResult compares it with the timeout, so a later wait for the host or
//     for volumes does not turn a finished drain into one that timed out.
//   - It starts the wait for volumes, which awaitVolumes limits to unmountTimeout.
//   - Once stored, it marks the drain as reported, so reportDrain does not report it again.
func hasDrainEnded(status *v1beta1.ScheduledMachineStatus) bool {
	return status != nil && status.Shutdown != nil && status.Shutdown.DrainedAt != nil
}

// reportStoredDrain reports the drain if the API server stored drainedAt although the status update
// returned an error, for example a timeout. Otherwise the next reconcile would find drainedAt, and
// assume that the drain has been reported.
func (r *Reconciler) reportStoredDrain(ctx context.Context, s *scope) {
	live := &v1beta1.ScheduledMachine{}
	if !hasDrainEnded(&s.sm.Status) || hasDrainEnded(s.stored) || r.Live.Get(ctx, key(s.sm), live) != nil {
		return
	}
	if hasDrainEnded(&live.Status) && live.Status.Shutdown.DrainedAt.Equal(s.sm.Status.Shutdown.DrainedAt) {
		r.reportDrain(s, s.drainResult())
		s.stored = &live.Status
	}
}

// drainResult returns how a drain that is over has ended, or "" if there was none. nodeDrainTimeout does
// not limit the wait for volumes, which begins at drainedAt.
func (s *scope) drainResult() metrics.Drain {
	shutdown := s.sm.Status.Shutdown
	if drains := s.state() == leaving || hasDrainEnded(&s.sm.Status); !drains || s.clusterDeleted() || shutdown.DrainStartedAt == nil {
		return ""
	}
	ended := s.now
	if shutdown.DrainedAt != nil {
		ended = shutdown.DrainedAt.Time
	}
	switch end := s.drainEnd(); {
	case !end.IsZero() && !ended.Before(end):
		return metrics.DrainTimedOut
	case s.node == nil:
		return ""
	}
	return metrics.Drained
}

// reportDrain counts the drain in the metrics, and records the event DrainTimedOut if it timed out.
// The event quotes the last message of the condition ShuttingDown, which says why pods remained.
//
// It is called when drainedAt is stored, even if the Machine still waits for its host, and when the
// Machine is deleted. To report each drain once, it does nothing if drainedAt was already stored or
// ShuttingDown already has the reason MachineDeleting.
//
// The report is best effort. A crash just after drainedAt is stored loses it. If the pods cannot be
// listed, the status cannot be stored, or the host sleeps through the timeout, the report may wait
// for the deletion of the Machine. The event then names no pods, and in rare cases is repeated.
func (r *Reconciler) reportDrain(s *scope, result metrics.Drain) {
	last := s.condition(v1beta1.ConditionShuttingDown)
	if result == "" || hasDrainEnded(s.stored) || last.reason == v1beta1.ReasonMachineDeleting {
		return
	}
	r.Metrics.Drain(result)
	if result != metrics.DrainTimedOut {
		return
	}
	if last.reason != v1beta1.ReasonDraining && last.reason != v1beta1.ReasonNotConnected {
		last.message = "" // from before the drain
	}
	name, _ := capi.NodeRef(s.machine)
	events.DrainTimedOut(r.Events, s.sm, name, last.message, s.deletedPods...)
}
