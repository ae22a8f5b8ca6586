package scheduledmachine

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// cancelShutdown cancels a shutdown when the schedule opens again, or when a silent Node is back.
func cancelShutdown(ctx context.Context, s *scope) (wait, error) {
	if s.sm.Status.Shutdown == nil {
		return wait{}, s.returnRestoredNode(ctx)
	}
	if _, joined := capi.NodeRef(s.machine); joined && (s.child == nil || s.identity.Mismatch != "") {
		return wait{}, nil // retried when the child cluster is reachable and the Node's identity is clear
	}
	if s.node != nil {
		if err := s.uncordon(ctx); err != nil && (apierrors.IsConflict(err) || !childcluster.Moved(err)) {
			return wait{}, err
		}
	}
	s.sm.Status.Shutdown = nil
	return wait{}, nil
}

// uncordon removes the shutdown's cordon and out-of-service taint from the Node.
func (s *scope) uncordon(ctx context.Context) error {
	ours := s.node.UID == s.sm.Status.Shutdown.CordonedNodeUID
	switch {
	case s.node.OutOfService:
		return drain.ReturnToService(ctx, s.child, s.node, s.node.Unschedulable && !ours)
	case ours:
		return s.child.PatchNode(ctx, s.node.Name, s.node.UID, childcluster.NodePatch{Unschedulable: new(false)})
	}
	return nil
}

// returnRestoredNode returns a Node to service whose status.shutdown was lost in a restore.
func (s *scope) returnRestoredNode(ctx context.Context) error {
	if s.node == nil || !s.node.OutOfService {
		return nil
	}
	if live, err := s.child.LiveNode(ctx, s.node.Name); live == nil || !live.OutOfService {
		return err // the informer cache lags behind an ordinary return
	}
	return drain.ReturnToService(ctx, s.child, s.node, false)
}

// awaitAgent reports an agent that is overdue in the message of the phase Active.
func awaitAgent(_ context.Context, s *scope) (wait, error) {
	c := s.condition(v1alpha1.ConditionAwaitingNode)
	if c.reason != v1alpha1.ReasonAgentNotArmed || !slices.Contains(s.confirmed, v1alpha1.ConditionAwaitingNode) {
		return wait{}, nil
	}
	if overdue := s.since(v1alpha1.ConditionAwaitingNode).Add(metrics.ArmingDelay); !s.reached(overdue) {
		return wait{until: overdue}, nil
	}
	return wait{message: c.message + ". " + s.condition(v1alpha1.ConditionAgentReady).message}, nil
}

// markNode sets LentToAnnotation, by which the Node is recognized if its ScheduledMachine is missing
// from a restored backup, and removes UnclaimedAnnotation with its cordon. An error blocks nothing
// else.
func (r *Reconciler) markNode(ctx context.Context, s *scope) (wait, error) {
	cluster := s.sm.Namespace + "/" + s.sm.Spec.ClusterName
	if s.node == nil {
		return wait{}, nil
	}
	stays := slices.Contains([]state{lent, unready, silent}, s.state())
	unmarked := !s.paused() && stays && s.node.LentTo != cluster
	if !unmarked && s.node.Unclaimed == "" {
		return wait{}, nil
	}
	patch := childcluster.NodePatch{Annotations: map[string]any{v1alpha1.LentToAnnotation: cluster, v1alpha1.UnclaimedAnnotation: nil}}
	if s.node.Unclaimed == childcluster.UnclaimedCordoned {
		if !stays {
			return wait{}, nil
		}
		patch.Unschedulable = new(false)
	}
	err := s.child.PatchNode(ctx, s.node.Name, s.node.UID, patch)
	if err != nil && !childcluster.Moved(err) {
		ctrl.LoggerFrom(ctx).Info("Annotating the Node failed", "node", s.node.Name, "reason", err.Error())
		return wait{until: s.after(faultRetryInterval)}, nil
	}
	return wait{}, nil
}
