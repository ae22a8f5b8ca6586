package scheduledmachine

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/events"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// bootstrapLimit is how long the deletion of a Machine waits for its bootstrap data. A provider that
// never creates it must not block the deletion.
const bootstrapLimit = 10 * time.Minute

// step is one step of a shutdown. If it is not over, it has called scope.wait.
type step func(context.Context, *scope) (over bool, err error)

// shutDown drains the Node and deletes the Machine, as far as possible in this reconcile.
func (r *Reconciler) shutDown(ctx context.Context, s *scope) error {
	s.beginShutdown()
	for _, run := range []step{r.releasePods, r.awaitGrace, r.drain, awaitVolumes, awaitBootstrapData, r.awaitHost, markRemainingPods, r.deleteMachine} {
		if over, err := run(ctx, s); err != nil || !over {
			return err
		}
	}
	return nil
}

// beginShutdown creates the record of this Machine's shutdown if there is none. Times in the
// future, from a wrong clock or a manual edit, are corrected, because they would delay the
// shutdown. After a pause of the Cluster the timeouts start again. Otherwise they would be over,
// and the pods would be deleted without a drain.
func (s *scope) beginShutdown() {
	record, now := s.sm.Status.Shutdown, microtime(s.now)
	if record == nil || record.MachineUID != s.machine.GetUID() {
		s.sm.Status.Shutdown = &v1alpha1.ShutdownStatus{MachineUID: s.machine.GetUID(), StartedAt: now}
		return
	}
	if s.condition(v1alpha1.ConditionShuttingDown).reason == v1alpha1.ReasonPaused {
		record.StartedAt, record.DrainStartedAt, record.DrainedAt = now, nil, nil
	}
	if now.Before(&record.StartedAt) {
		record.StartedAt = now
	}
	if record.DrainStartedAt != nil && now.Before(record.DrainStartedAt) {
		record.DrainStartedAt = &now
	}
	if record.DrainedAt != nil && now.Before(record.DrainedAt) {
		record.DrainedAt = &now
	}
}

// awaitGrace waits for gracefulShutdownTimeout, and cordons the Node, so that no pod starts that
// would be evicted minutes later. A Machine without a Node is removed without that wait.
func (r *Reconciler) awaitGrace(ctx context.Context, s *scope) (bool, error) {
	node, joined := capi.NodeRef(s.machine)
	end := s.sm.Status.Shutdown.StartedAt.Add(timeout(s.sm.Spec.GracefulShutdownTimeout))
	if !joined || s.clusterLeaves() || s.hurries() || s.over(end) {
		return true, nil
	}
	s.wait(v1alpha1.ReasonGracePeriod, "The drain of Node %s begins at %s, after spec.gracefulShutdownTimeout", node, clock(end))
	if r.LateCordon || s.node == nil {
		return false, nil
	}
	if err := r.cordon(ctx, s); errors.Is(err, errStoring) {
		return false, err
	} else if err != nil {
		s.requeueAfter(drainRetryInterval) // the drain reports an error that persists
	}
	return false, nil
}

// awaitBootstrapData delays the deletion until the Machine has bootstrap data, without which the
// provider cannot clean up.
func awaitBootstrapData(_ context.Context, s *scope) (bool, error) {
	end := s.sm.Status.Shutdown.StartedAt.Add(bootstrapLimit)
	if capi.BootstrapDataReady(s.machine) || s.over(end) {
		return true, nil
	}
	s.wait(v1alpha1.ReasonWaitingForBootstrap, "Waiting for the bootstrap data of %s %s, because the provider cannot delete its %s without it. "+
		"The Machine is deleted at %s in any case", s.sm.Spec.BootstrapSpec.Kind, s.sm.Name, s.sm.Spec.InfrastructureSpec.Kind, clock(end))
	return false, nil
}

// deleteMachine deletes the Machine, unless the ScheduledMachine has changed since it was read.
func (r *Reconciler) deleteMachine(ctx context.Context, s *scope) (bool, error) {
	same, err := r.isUnchanged(ctx, s)
	if err != nil || !same {
		return false, err
	}
	if err := capi.DeleteMachine(ctx, r.Client, r.Version, key(s.sm), s.machine.GetUID()); err != nil {
		return false, err
	}
	ctrl.LoggerFrom(ctx).Info("Machine deleted")
	r.reportDrain(s)
	s.wait(v1alpha1.ReasonMachineDeleting, "%s", capi.AwaitingMachine)
	return true, nil
}

// reportDrain records the result of the drain once. If the condition ShuttingDown already has the
// reason MachineDeleting, the Machine was deleted before and the cache is stale. After a timeout,
// the last message of that condition has the remaining pods.
func (r *Reconciler) reportDrain(s *scope) {
	last := s.condition(v1alpha1.ConditionShuttingDown)
	if s.drained == "" || last.reason == v1alpha1.ReasonMachineDeleting {
		return
	}
	r.Metrics.Drain(s.drained)
	if s.drained != metrics.DrainTimedOut {
		return
	}
	if last.reason != v1alpha1.ReasonDraining && last.reason != v1alpha1.ReasonNotConnected {
		last.message = "" // from before the drain
	}
	name, _ := capi.NodeRef(s.machine)
	events.DrainTimedOut(r.Events, s.sm, name, last.message)
}

// cancelShutdown cancels a shutdown when the schedule opens again, or when a silent host is back.
func (r *Reconciler) cancelShutdown(ctx context.Context, s *scope) error {
	if s.isOutOfTouch() {
		return r.awaitSilentHost(ctx, s)
	}
	if s.sm.Status.Shutdown == nil {
		return s.returnRestoredNode(ctx)
	}
	if _, joined := capi.NodeRef(s.machine); joined && (s.child == nil || s.condition(v1alpha1.ConditionNodeIdentityMismatch).status == metav1.ConditionTrue) {
		return nil // retried when the child cluster is reachable and the Node's identity is clear
	}
	if s.node != nil {
		if err := r.uncordon(ctx, s); err != nil && (apierrors.IsConflict(err) || !childcluster.Moved(err)) {
			return err
		}
	}
	s.sm.Status.Shutdown = nil
	return nil
}

// uncordon removes the shutdown's cordon and out-of-service taint from the Node.
func (r *Reconciler) uncordon(ctx context.Context, s *scope) error {
	ours := s.node.UID == s.sm.Status.Shutdown.CordonedNodeUID
	switch {
	case drain.IsOutOfService(s.node):
		return drain.ReturnToService(ctx, s.child, s.node, s.node.Spec.Unschedulable && !ours)
	case ours:
		return drain.Cordon(ctx, s.child, s.node, false)
	}
	return nil
}

// timeout parses a timeout of the spec. The API server rejects invalid values, but older objects
// may have them; they get the default.
func timeout(t v1alpha1.Timeout) time.Duration {
	d, err := time.ParseDuration(string(t))
	if err != nil {
		return 5 * time.Minute
	}
	return d
}

// over reports whether a time has passed. If not, it requeues for that time.
func (s *scope) over(end time.Time) bool {
	if !s.now.Before(end) {
		return true
	}
	s.requeueAfter(end.Sub(s.now))
	return false
}

func clock(t time.Time) string { return t.UTC().Format("15:04:05Z") }

// microtime truncates a time to the precision of the API server.
func microtime(t time.Time) metav1.MicroTime {
	return metav1.NewMicroTime(t.Truncate(time.Microsecond))
}
