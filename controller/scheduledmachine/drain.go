package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/internal/times"
)

const (
	// unreachableLimit limits a drain without nodeDrainTimeout while the child cluster is unreachable,
	// because the cluster may not exist any more.
	unreachableLimit = 10 * time.Minute
	// drainRetryInterval is the retry interval of a drain after an error of the child cluster's API
	// server.
	drainRetryInterval = 5 * time.Second
	// unmountTimeout limits the wait for volumes after a drain. A kubelet reports every ten seconds,
	// and a DaemonSet's pod may keep its volume.
	unmountTimeout = 30 * time.Second
	// expeditedDrainLimit limits the drain of a broken machine. Its owner cannot end a drain that a
	// PodDisruptionBudget blocks, because there may be no agent.
	expeditedDrainLimit = time.Minute
)

// drain cordons the Node and evicts its pods until they are gone or nodeDrainTimeout is over. In a
// Cluster that is being deleted, the pods could not run elsewhere, so there is no drain.
func (r *Reconciler) drain(ctx context.Context, s *scope) (wait, error) {
	name, joined := capi.NodeRef(s.machine)
	if !joined || s.clusterDeleted() {
		return wait{}, nil
	}
	shutdown := s.sm.Status.Shutdown
	if shutdown.DrainedAt != nil && s.node != nil && !s.reached(shutdown.DrainedAt.Add(unmountTimeout)) {
		return wait{}, nil // later, the drain resumes for a new pod or a longer nodeDrainTimeout
	}
	if shutdown.DrainStartedAt == nil {
		shutdown.DrainStartedAt = new(times.Micro(s.now))
	}
	end := s.drainEnd()
	if s.reached(end) {
		ctrl.LoggerFrom(ctx).Info("The drain timed out", "node", name)
		return wait{}, nil
	}
	if s.child == nil {
		return wait{reason: v1beta1.ReasonNotConnected, until: end, message: "Node " + name + " cannot be drained: " + reclaim.CleanReason(s.childErr.Error())}, nil
	}
	if s.node == nil {
		return wait{}, nil // the Node does not exist, or may belong to another machine
	}
	return r.drainPass(ctx, s, end)
}

// drainPass cordons the Node and requests the outstanding evictions once. end is that of the drain.
func (r *Reconciler) drainPass(ctx context.Context, s *scope, end time.Time) (wait, error) {
	draining := func(retry time.Duration, format string, args ...any) wait {
		return wait{reason: v1beta1.ReasonDraining, message: fmt.Sprintf(format, args...), until: s.next(end, s.after(retry))}
	}
	rules, err := r.drainRules(ctx, s)
	if err != nil {
		return draining(drainRetryInterval, "Node %s cannot be drained: %v", s.node.Name, err), nil
	}
	err = r.cordon(ctx, s)
	var left drain.Left
	if err == nil {
		left, err = drain.Pass(ctx, s.child, s.node, rules, s.sm.Status.Shutdown.DrainStartedAt.Time, r.countEviction)
	}
	switch {
	case errors.Is(err, errStoring):
		return wait{}, err
	case apierrors.IsNotFound(err):
		return wait{}, nil
	case err != nil:
		return draining(drainRetryInterval, "Node %s cannot be drained: %s", s.node.Name, reclaim.CleanReason(childcluster.Explain(err).Error())), nil
	case len(left) > 0:
		result := draining(left.RequeueAfter(), "Draining Node %s, pods left: %d. %s", s.node.Name, len(left), left)
		result.explained = true // by nodeDrainTimeout
		return result, nil
	}
	return wait{}, nil
}

// enforceDrain cordons the Node and deletes its remaining pods once the drain's time is over. The
// clean-up of the host would end them too, but it may wait for days, for example for SSH. An error
// of the child cluster does not delay the deletion of the Machine.
func (r *Reconciler) enforceDrain(ctx context.Context, s *scope) (wait, error) {
	begun := s.isLeaving() && s.sm.Status.Shutdown.DrainStartedAt != nil
	if !begun || s.node == nil || s.paused() || s.clusterDeleted() || !s.reached(s.drainEnd()) {
		return wait{}, nil
	}
	cordonErr := r.cordon(ctx, s)
	if apierrors.IsConflict(cordonErr) {
		return wait{}, cordonErr // the schedule may have been opened
	}
	rules, rulesErr := r.drainRules(ctx, s) // an invalid rule must not keep pods on the host
	pods, listErr := drain.Remaining(ctx, s.child, s.node, rules)
	if listErr == nil {
		if err := r.recordTimeout(ctx, s, pods); err != nil {
			return wait{}, err
		}
	}
	if err := errors.Join(cordonErr, rulesErr, listErr, drain.DeleteRemaining(ctx, s.child, pods)); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Clearing the Node after its drain failed", "node", s.node.Name)
		return wait{until: s.after(drainRetryInterval)}, nil
	}
	return wait{}, nil
}

// awaitVolumes waits until the kubelet has unmounted the volumes of the pods, and ends those that
// still have one when the drain times out. Without Node and kubelet, the attach/detach controller
// would block the volumes for six minutes.
func awaitVolumes(ctx context.Context, s *scope) (wait, error) {
	result := s.drainResult()
	if result == "" || !s.node.UsesVolumes() || s.node.OutOfService {
		return wait{}, nil
	}
	shutdown, timedOut := s.sm.Status.Shutdown, result == metrics.DrainTimedOut
	if shutdown.DrainedAt == nil {
		shutdown.DrainedAt = new(times.Micro(s.now))
	}
	end := shutdown.DrainedAt.Add(unmountTimeout)
	if s.reached(end) {
		return wait{}, nil
	}
	unmount := wait{reason: v1beta1.ReasonDraining, until: end,
		message: fmt.Sprintf("Node %s is drained. Waiting until its volumes are unmounted, at most until %s", s.node.Name, clock(end))}
	if !timedOut {
		return unmount, nil
	}
	if last := s.condition(v1beta1.ConditionShuttingDown); last.reason == v1beta1.ReasonDraining {
		unmount.message = last.message // it lists the pods
	}
	return unmount, failure.OfChild(drain.DeletePodsWithVolumes(ctx, s.child, s.node))
}

// markRemainingPods sets the condition DisruptionTarget on the pods that end with the Machine. An
// error does not delay its deletion.
func markRemainingPods(ctx context.Context, s *scope) (wait, error) {
	if s.node == nil || s.clusterDeleted() {
		return wait{}, nil
	}
	if err := drain.MarkRemaining(ctx, s.child, s.node); err != nil {
		ctrl.LoggerFrom(ctx).Info("Setting the condition DisruptionTarget failed", "node", s.node.Name, "reason", err.Error())
	}
	return wait{}, nil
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
	if s.node.Unschedulable {
		return nil
	}
	live, err := s.child.LiveNode(ctx, s.node.Name)
	if live == nil || live.Unschedulable {
		return failure.OfChild(err)
	}
	s.sm.Status.Shutdown.CordonedNodeUID = live.UID
	if err := r.store(ctx, s); err != nil {
		return err
	}
	return failure.OfChild(s.child.PatchNode(ctx, live.Name, live.UID, childcluster.NodePatch{
		Unschedulable: new(true), Annotations: map[string]any{v1beta1.CordonedAnnotation: "true"},
	}))
}

// drainEnd returns the time at which the drain times out, or the zero time if it has no limit.
func (s *scope) drainEnd() time.Time {
	start := s.sm.Status.Shutdown.DrainStartedAt.Time
	if s.reached(s.expeditedFrom()) {
		return start.Add(expeditedDrainLimit)
	}
	if limit := timeout(s.sm.Spec.NodeDrainTimeout); limit > 0 {
		return start.Add(limit)
	}
	reachable := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionChildClusterReachable)
	if s.child != nil || reachable == nil {
		return time.Time{}
	}
	if lost := reachable.LastTransitionTime.Time; lost.After(start) {
		start = lost
	}
	return start.Add(unreachableLimit)
}
