package scheduledmachine

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/failure"
)

// cancelShutdown cancels a shutdown when the schedule opens again, or when a silent Node is back.
func cancelShutdown(ctx context.Context, s *scope) (wait, error) {
	_, joined := capi.NodeRef(s.machine)
	if nodeUnknown := s.child == nil || s.identity.Mismatch != ""; joined && nodeUnknown {
		return wait{}, nil // retried when the child cluster is reachable and the Node's identity is clear
	}
	err := returnToService(ctx, s)
	if nodeGone := childcluster.Moved(err) && !apierrors.IsConflict(err); err != nil && !nodeGone {
		return wait{}, failure.OfChild(err)
	}
	s.sm.Status.Shutdown = nil
	return wait{}, nil
}

// returnToService removes the shutdown's cordon and taint. A cordon of an administrator is kept.
// Without status.shutdown, as after a restore, the Node's own marks count.
func returnToService(ctx context.Context, s *scope) error {
	if s.node == nil {
		return nil
	}
	shutdown := s.sm.Status.Shutdown
	if shutdown == nil && !s.node.Cordoned && !s.node.OutOfService {
		return nil
	}
	live, err := s.child.LiveNode(ctx, s.node.Name) // the informer cache may lag behind the last change
	if live == nil {
		return err
	}
	recorded := shutdown != nil && shutdown.CordonedNodeUID == live.UID
	marked := recorded || live.Cordoned || live.OutOfService
	// Package emergency cordons the Node before it has stored the record of the removal.
	reclaimed := live.Requested && len(s.sm.Spec.KillIfCommands) > 0
	if !marked || reclaimed {
		return nil
	}
	return drain.ReturnToService(ctx, s.child, live, recorded)
}

// lentTo returns the value of LentToAnnotation.
func (s *scope) lentTo() string { return s.sm.Namespace + "/" + s.sm.Spec.ClusterName }

// markNode sets LentToAnnotation, by which the Node is recognized if its ScheduledMachine is missing
// from a restored backup, and removes UnclaimedAnnotation with its cordon. An error blocks nothing
// else.
func (r *Reconciler) markNode(ctx context.Context, s *scope) (wait, error) {
	if s.node == nil {
		return wait{}, nil
	}
	stays := slices.Contains([]state{lent, unready, silent}, s.state())
	unmarked := !s.paused() && stays && s.node.LentTo != s.lentTo()
	if !unmarked && s.node.Unclaimed == "" {
		return wait{}, nil
	}
	patch := childcluster.NodePatch{Annotations: map[string]any{v1beta1.LentToAnnotation: s.lentTo(), v1beta1.UnclaimedAnnotation: nil}}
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
