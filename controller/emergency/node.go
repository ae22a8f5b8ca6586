package emergency

import (
	"context"
	"fmt"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/failure"
)

// onChild reports whether there is a Node to remove and a connection to its cluster. If the cluster
// is unreachable, package orphan removes the Node later.
func (s *scope) onChild() bool { return s.child != nil && s.steps.NodeUID != "" }

// handleNewNode repeats the steps for a Node that the host has registered since the first one was
// deleted. This happens if the owner reboots the host while the deletion of the Machine is blocked.
func (r *Reconciler) handleNewNode(ctx context.Context, s *scope) {
	if !s.onChild() || s.steps.NodeDeletedAt == nil {
		return
	}
	node, _ := s.child.Node(ctx, s.steps.NodeName)
	if node == nil || node.UID == s.steps.NodeUID {
		return
	}
	if own, err := r.ownsNode(ctx, s.sm, node.Name); err != nil || !own {
		return // with useSystemHostname, another Machine can have a host with that name
	}
	s.steps.NodeUID, s.steps.CordonedAt, s.steps.NodeDeletedAt, s.steps.PodsGoneAt = node.UID, nil, nil, nil
	s.known.triedNotReady = false
}

// cordon cordons the Node once. The annotation tells this cordon from an administrator's, also if the
// removal is never recorded.
func (r *Reconciler) cordon(ctx context.Context, s *scope) error {
	if s.steps.CordonedAt != nil {
		return nil
	}
	node := s.node(ctx)
	patch := childcluster.NodePatch{Unschedulable: new(true)}
	if node == nil || !node.Unschedulable {
		patch.Annotations = map[string]any{v1beta1.CordonedAnnotation: "true"}
	}
	if err := ignoreGone(s.child.PatchNode(ctx, s.steps.NodeName, s.steps.NodeUID, patch)); err != nil {
		return fmt.Errorf("cordoning Node %s: %w", s.steps.NodeName, err)
	}
	s.steps.CordonedAt = r.doneAt(s, node == nil || node.Unschedulable)
	return nil
}

// undoCordon returns the Node of a cancelled removal to service. An administrator's cordon stays.
func (s *scope) undoCordon(ctx context.Context) error {
	if !s.onChild() {
		return nil
	}
	return drain.ReturnToService(ctx, s.child, &childcluster.Node{Name: s.steps.NodeName, UID: s.steps.NodeUID}, false)
}

// node returns the Node that is being removed from the informer cache, or nil if it is not there.
func (s *scope) node(ctx context.Context) *childcluster.Node {
	if s.onChild() {
		if node, _ := s.child.Node(ctx, s.steps.NodeName); node != nil && node.UID == s.steps.NodeUID {
			return node
		}
	}
	return nil
}

// isNodeDeleted reports whether the Node is known not to exist, which takes a connection to its cluster.
func (s *scope) isNodeDeleted(ctx context.Context) bool {
	if s.child == nil || s.steps.NodeName == "" {
		return false
	}
	node, err := s.child.Node(ctx, s.steps.NodeName)
	return node == nil && err == nil
}

// deleteNode waits for the conditions of the pods, because the guard kills them when the Node is gone.
func (r *Reconciler) deleteNode(ctx context.Context, s *scope) error {
	if !s.onChild() || s.steps.NodeDeletedAt != nil {
		return nil
	}
	<-s.clearing.marking.over
	gone := s.node(ctx) == nil
	if err := s.child.DeleteNode(ctx, s.steps.NodeName, s.steps.NodeUID); err != nil {
		return failure.OfChild(err)
	}
	s.steps.NodeDeletedAt = r.doneAt(s, gone)
	s.clearing.nodeJustDeleted.Store(true)
	return nil
}

// ownsNode reports whether a Node can belong to the ScheduledMachine.
func (r *Reconciler) ownsNode(ctx context.Context, sm *v1beta1.ScheduledMachine, node string) (bool, error) {
	machines, err := capi.ListMachines(ctx, r.Client, sm.Namespace)
	return err == nil && capi.MayOwn(sm, node, machines), err
}
