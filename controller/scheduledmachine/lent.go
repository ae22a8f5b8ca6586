package scheduledmachine

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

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
	if _, joined := capi.NodeRef(s.machine); joined && (s.child == nil || s.nodeInDoubt()) {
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
	case drain.IsOutOfService(s.node):
		return drain.ReturnToService(ctx, s.child, s.node, s.node.Spec.Unschedulable && !ours)
	case ours:
		return drain.Cordon(ctx, s.child, s.node, false)
	}
	return nil
}

// returnRestoredNode returns a Node to service whose status.shutdown was lost in a restore.
func (s *scope) returnRestoredNode(ctx context.Context) error {
	if s.node == nil || !drain.IsOutOfService(s.node) {
		return nil
	}
	live := &corev1.Node{} // the informer cache may lag behind an ordinary return
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return s.child.Client.Get(ctx, client.ObjectKeyFromObject(s.node), live)
	})
	if err != nil || !drain.IsOutOfService(live) {
		return client.IgnoreNotFound(err)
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
	unmarked := !s.paused() && stays && s.node.Annotations[v1alpha1.LentToAnnotation] != cluster
	if !unmarked && s.node.Annotations[v1alpha1.UnclaimedAnnotation] == "" {
		return wait{}, nil
	}
	uncordon := ""
	if s.node.Annotations[v1alpha1.UnclaimedAnnotation] == childcluster.UnclaimedCordoned {
		if !stays {
			return wait{}, nil
		}
		uncordon = `,"spec":{"unschedulable":null}`
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q,%q:null}}%s}`, s.node.UID, v1alpha1.LentToAnnotation, cluster, v1alpha1.UnclaimedAnnotation, uncordon)
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return s.child.Client.Patch(ctx, s.node.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
	})
	if err != nil && !childcluster.Moved(err) {
		ctrl.LoggerFrom(ctx).Info("Annotating the Node failed", "node", s.node.Name, "reason", err.Error())
		return wait{until: s.after(faultRetryInterval)}, nil
	}
	return wait{}, nil
}
