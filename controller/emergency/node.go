package emergency

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// A slow management cluster can delay the deletes of pods by headStartDelay for each removal that
// has not reached its deletes, and by headStartLimit in all.
const (
	headStartDelay = 250 * time.Millisecond
	headStartLimit = 2 * time.Second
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
}

// startClearing cordons the Node, unless it is deleted, and deletes its pods, even if the cordon
// fails. The returned function waits for both and can be called more than once.
//
// If the host's clean-up kills the pods, their deletes would only slow down the requests that start
// it. They are then postponed until the function is called, at most for headStartLimit. During
// concurrent removals the cordon is postponed too, because it needs no write once the Node is deleted.
func (r *Reconciler) startClearing(ctx context.Context, s *scope) (wait func() error) {
	if !s.onChild() {
		return func() error { return nil }
	}
	removals := r.deleting.Load()
	headStart, end := context.WithTimeout(ctx, min(time.Duration(removals)*headStartDelay, headStartLimit))
	if s.recorded || s.node(ctx).UsesVolumes() || !r.hostKillsPods(ctx, s) {
		end()
	}
	var group sync.WaitGroup
	var cordonErr, podErr error
	nodeDeleted := s.steps.NodeDeletedAt != nil
	if !nodeDeleted {
		group.Go(func() {
			if removals > 1 {
				<-headStart.Done()
			}
			cordonErr = r.cordon(ctx, s)
		})
	}
	group.Go(func() { podErr = r.deletePods(ctx, s, nodeDeleted, headStart.Done()) })
	return func() error {
		end()
		group.Wait()
		return errors.Join(cordonErr, podErr)
	}
}

// cordon cordons the Node once.
func (r *Reconciler) cordon(ctx context.Context, s *scope) error {
	if s.steps.CordonedAt != nil {
		return nil
	}
	node := s.node(ctx)
	if err := ignoreGone(s.child.PatchNode(ctx, s.steps.NodeName, s.steps.NodeUID, childcluster.NodePatch{Unschedulable: new(true)})); err != nil {
		return fmt.Errorf("cordoning Node %s: %w", s.steps.NodeName, err)
	}
	s.steps.CordonedAt = r.doneAt(s, node == nil || node.Unschedulable)
	return nil
}

// undoCordon uncordons the Node of a cancelled removal.
func (r *Reconciler) undoCordon(ctx context.Context, s *scope) error {
	if !s.onChild() {
		return nil
	}
	return ignoreGone(s.child.PatchNode(ctx, s.steps.NodeName, s.steps.NodeUID, childcluster.NodePatch{Unschedulable: new(false)}))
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

func (r *Reconciler) deleteNode(ctx context.Context, s *scope) error {
	if !s.onChild() || s.steps.NodeDeletedAt != nil {
		return nil
	}
	gone := s.node(ctx) == nil
	if err := s.child.DeleteNode(ctx, s.steps.NodeName, s.steps.NodeUID); err != nil {
		return err
	}
	s.steps.NodeDeletedAt = r.doneAt(s, gone)
	return nil
}

// ownsNode reports whether a Node can belong to the ScheduledMachine.
func (r *Reconciler) ownsNode(ctx context.Context, sm *v1alpha1.ScheduledMachine, node string) (bool, error) {
	machines, err := capi.ListMachines(ctx, r.Client, r.Version, sm.Namespace)
	return err == nil && capi.MayOwn(sm, node, machines), err
}
