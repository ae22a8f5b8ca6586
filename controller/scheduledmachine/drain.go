package scheduledmachine

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

const (
	// unreachableLimit limits a drain without nodeDrainTimeout while the child cluster is unreachable,
	// because the cluster may not exist any more.
	unreachableLimit = 10 * time.Minute
	// drainRetryInterval is the retry interval of a drain after an error of the child cluster's API
	// server.
	drainRetryInterval = 5 * time.Second
	// volumeTimeout limits the wait for volumes after a drain. A kubelet reports every ten seconds, and
	// a DaemonSet's pod may keep its volume.
	volumeTimeout = 30 * time.Second
)

// drain cordons the Node and evicts its pods until they are gone or nodeDrainTimeout is over. In a
// Cluster that is being deleted, the pods could not run elsewhere, so there is no drain.
func (r *Reconciler) drain(ctx context.Context, s *scope) (bool, error) {
	name, joined := capi.NodeRef(s.machine)
	if !joined || s.clusterLeaves() {
		return true, nil
	}
	record := s.sm.Status.Shutdown
	if record.DrainedAt != nil && s.node != nil {
		s.drained = metrics.Drained // nodeDrainTimeout does not limit the wait for volumes
		if end, bounded := s.drainEnd(); bounded && !record.DrainedAt.Time.Before(end) {
			s.drained = metrics.DrainTimedOut
		}
		return true, nil
	}
	if record.DrainStartedAt == nil {
		now := microtime(s.now)
		record.DrainStartedAt = &now
	}
	if end, bounded := s.drainEnd(); bounded && s.over(end) {
		ctrl.LoggerFrom(ctx).Info("The drain timed out", "node", name)
		s.drained = metrics.DrainTimedOut
		return true, nil
	}
	if s.child == nil {
		s.wait(v1alpha1.ReasonNotConnected, "Node %s cannot be drained: %s", name, reclaim.CleanReason(s.childErr.Error()))
		return false, nil
	}
	if s.node == nil {
		return true, nil // the Node does not exist, or may belong to another machine
	}
	return r.drainPass(ctx, s)
}

// drainPass cordons the Node and requests the outstanding evictions once.
func (r *Reconciler) drainPass(ctx context.Context, s *scope) (bool, error) {
	rules, err := r.drainRules(ctx, s)
	if err != nil {
		s.requeueAfter(drainRetryInterval)
		s.wait(v1alpha1.ReasonDraining, "Node %s cannot be drained: %v", s.node.Name, err)
		return false, nil
	}
	err = r.cordon(ctx, s)
	var left drain.Left
	if err == nil {
		left, err = drain.Pass(ctx, s.child, s.node, rules, r.countEviction)
	}
	switch {
	case errors.Is(err, errStoring):
		return false, err
	case apierrors.IsNotFound(err):
		return true, nil
	case err != nil:
		s.requeueAfter(drainRetryInterval)
		s.wait(v1alpha1.ReasonDraining, "Node %s cannot be drained: %s", s.node.Name, reclaim.CleanReason(childcluster.Explain(err).Error()))
	case len(left) == 0:
		s.drained = metrics.Drained
		return true, nil
	default:
		s.requeueAfter(left.RequeueAfter())
		s.wait(v1alpha1.ReasonDraining, "Draining Node %s, pods left: %d. %s", s.node.Name, len(left), left)
	}
	return false, nil
}

// awaitVolumes waits until the kubelet has unmounted the volumes of the pods, and ends those that
// still have one when the drain times out. Without Node and kubelet, the attach/detach controller
// would block the volumes for six minutes.
func awaitVolumes(ctx context.Context, s *scope) (bool, error) {
	if s.drained == "" || !drain.UsesVolumes(s.node) || drain.IsOutOfService(s.node) {
		return true, nil
	}
	record, timedOut := s.sm.Status.Shutdown, s.drained == metrics.DrainTimedOut
	if record.DrainedAt == nil {
		record.DrainedAt = new(microtime(s.now))
	}
	end := record.DrainedAt.Add(volumeTimeout)
	if s.over(end) {
		return true, nil
	}
	s.wait(v1alpha1.ReasonDraining, "Node %s is drained. Waiting until its volumes are unmounted, at most until %s", s.node.Name, clock(end))
	if !timedOut {
		return false, nil
	}
	if last := s.condition(v1alpha1.ConditionShuttingDown); last.reason == v1alpha1.ReasonDraining {
		s.wait(last.reason, "%s", last.message) // the event DrainTimedOut lists the pods from it
	}
	return false, drain.DeletePodsWithVolumes(ctx, s.child, s.node)
}

// markRemainingPods sets the condition DisruptionTarget on the pods that end with the Machine. An
// error does not delay its deletion.
func markRemainingPods(ctx context.Context, s *scope) (bool, error) {
	if s.node == nil || s.clusterLeaves() {
		return true, nil
	}
	if err := drain.MarkRemaining(ctx, s.child, s.node); err != nil {
		ctrl.LoggerFrom(ctx).Info("Setting the condition DisruptionTarget failed", "node", s.node.Name, "reason", err.Error())
	}
	return true, nil
}

func (r *Reconciler) countEviction(err error) {
	switch {
	case err == nil:
		r.Metrics.Eviction(metrics.Evicted)
	case apierrors.IsTooManyRequests(err):
		r.Metrics.Eviction(metrics.EvictionRefused)
	default:
		r.Metrics.Eviction(metrics.EvictionFailed)
	}
}

// cordon cordons the Node. Before that it records the cordon in the status, because a cordon by an
// administrator is kept later.
func (r *Reconciler) cordon(ctx context.Context, s *scope) error {
	if s.node.Spec.Unschedulable {
		return nil
	}
	live := &corev1.Node{}
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return s.child.Client.Get(ctx, types.NamespacedName{Name: s.node.Name}, live)
	})
	if err != nil || live.Spec.Unschedulable {
		return err
	}
	s.sm.Status.Shutdown.CordonedNodeUID = live.UID
	if err := r.store(ctx, s); err != nil {
		return err
	}
	return drain.Cordon(ctx, s.child, live, true)
}

// drainEnd returns the time at which the drain times out. bounded is false if it has no limit.
func (s *scope) drainEnd() (end time.Time, bounded bool) {
	start := s.sm.Status.Shutdown.DrainStartedAt.Time
	if s.hurries() {
		return start.Add(replacementDrainLimit), true
	}
	if limit := timeout(s.sm.Spec.NodeDrainTimeout); limit > 0 {
		return start.Add(limit), true
	}
	reachable := meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionChildClusterReachable)
	if s.child != nil || reachable == nil {
		return time.Time{}, false
	}
	if lost := reachable.LastTransitionTime.Time; lost.After(start) {
		start = lost
	}
	return start.Add(unreachableLimit), true
}
