package emergency

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
)

// headStartLimit is the longest time by which a slow management cluster can delay the deletes of pods.
const headStartLimit = 250 * time.Millisecond

// onChild reports whether there is a Node to remove and a connection to its cluster. If the cluster
// is unreachable, deleteStrayNode removes the Node later.
func (s *scope) onChild() bool { return s.child != nil && s.steps.NodeUID != "" }

// handleNewNode repeats the steps for a Node that the host has registered since the first one was
// deleted. This happens if the owner reboots the host while the deletion of the Machine is blocked.
func (r *Reconciler) handleNewNode(ctx context.Context, s *scope) {
	if !s.onChild() || s.steps.NodeDeletedAt == nil {
		return
	}
	node := &corev1.Node{}
	err := s.child.Reader.Get(ctx, types.NamespacedName{Name: s.steps.NodeName}, node)
	if err != nil || node.UID == s.steps.NodeUID {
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
// it. They are then postponed until the function is called, at most for headStartLimit.
func (r *Reconciler) startClearing(ctx context.Context, s *scope) (wait func() error) {
	if !s.onChild() {
		return func() error { return nil }
	}
	headStart, end := context.WithTimeout(ctx, headStartLimit)
	if s.recorded || drain.UsesVolumes(s.node(ctx)) || !r.hostKillsPods(ctx, s) {
		end()
	}
	var group sync.WaitGroup
	var cordonErr, podErr error
	nodeDeleted := s.steps.NodeDeletedAt != nil
	if !nodeDeleted {
		group.Go(func() { cordonErr = r.cordon(ctx, s) })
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
	if err := ignoreGone(s.setUnschedulable(ctx, "true")); err != nil {
		return fmt.Errorf("cordoning Node %s: %w", s.steps.NodeName, err)
	}
	s.steps.CordonedAt = r.now()
	return nil
}

// undoCordon uncordons the Node of a cancelled removal.
func (r *Reconciler) undoCordon(ctx context.Context, s *scope) error {
	if !s.onChild() {
		return nil
	}
	return ignoreGone(s.setUnschedulable(ctx, "null"))
}

// setUnschedulable patches spec.unschedulable of the Node. The UID prevents a change of a later
// Node with the same name.
func (s *scope) setUnschedulable(ctx context.Context, value string) error {
	node := &corev1.Node{}
	node.Name = s.steps.NodeName
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"unschedulable":%s}}`, s.steps.NodeUID, value)
	return s.child.Urgent(ctx, func(ctx context.Context) error {
		return s.child.Client.Patch(ctx, node, client.RawPatch(types.StrategicMergePatchType, patch))
	})
}

// node returns the Node that is being removed from the informer cache, or nil if it is not there.
func (s *scope) node(ctx context.Context) *corev1.Node {
	node := &corev1.Node{}
	if !s.onChild() || s.child.Reader.Get(ctx, types.NamespacedName{Name: s.steps.NodeName}, node) != nil || node.UID != s.steps.NodeUID {
		return nil
	}
	return node
}

func (r *Reconciler) deleteNode(ctx context.Context, s *scope) error {
	if !s.onChild() || s.steps.NodeDeletedAt != nil {
		return nil
	}
	if err := deleteNode(ctx, s.child, s.steps.NodeName, s.steps.NodeUID); err != nil {
		return err
	}
	s.steps.NodeDeletedAt = r.now()
	return nil
}

// deleteNode deletes the Node with that name and UID. It returns nil if that Node no longer exists.
func deleteNode(ctx context.Context, child *childcluster.Connection, name string, uid types.UID) error {
	node := &corev1.Node{}
	node.Name = name
	err := child.Urgent(ctx, func(ctx context.Context) error {
		return child.Client.Delete(ctx, node, client.Preconditions{UID: &uid})
	})
	if ignoreGone(err) != nil {
		return fmt.Errorf("deleting Node %s: %w", name, err)
	}
	return nil
}

// ownsNode reports whether a Node can belong to the ScheduledMachine: it has the Machine's name, or
// hosts keep their names, and no other Machine claims it.
func (r *Reconciler) ownsNode(ctx context.Context, sm *v1alpha1.ScheduledMachine, node string) (bool, error) {
	machines, err := capi.ListMachines(ctx, r.Client, r.Version, sm.Namespace)
	if err != nil {
		return false, err
	}
	claimed := false
	for i := range machines {
		if !claims(&machines[i], node) {
			continue
		}
		if machines[i].GetName() != sm.Name || !capi.OwnedBy(&machines[i], sm) {
			return false, nil
		}
		claimed = true
	}
	return claimed || node == sm.Name, nil
}

// claims reports whether a Machine has the name of a Node or is mapped to it. The mapping is ignored
// for a Machine whose Node must have its name: it is wrong if two Machines have the same address.
func claims(machine *unstructured.Unstructured, node string) bool {
	mapped, _ := capi.NodeRef(machine)
	return machine.GetName() == node || mapped == node && machine.GetAnnotations()[v1alpha1.SystemHostnameAnnotation] != "false"
}
