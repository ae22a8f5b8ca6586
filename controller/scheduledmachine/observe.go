package scheduledmachine

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func (s *scope) state() state { return decide(s.facts()) }

// facts returns what the observation has found. While the child cluster is unreachable, a Node that
// was Ready counts as Ready.
func (s *scope) facts() facts {
	status := &s.sm.Status
	wasReady := s.child == nil && status.NodeRef != nil && s.before.Status.Phase == v1beta1.PhaseActive
	f := facts{
		deleted: s.deleted(), killSwitch: s.sm.Spec.KillSwitch, heldOut: status.Reclaim.Holds(), disabled: !s.sm.Spec.IsEnabled(),
		open: status.InSchedule, fault: s.fault != nil, replacing: s.replacing(), clusterDeleted: s.clusterDeleted(),
		ready: s.hasReadyNode() || wasReady, withdrawn: s.joinWithdrawn(),
	}
	if s.machine != nil {
		f.machine, f.machineDeleted = true, s.machine.GetDeletionTimestamp() != nil
		_, f.joined = capi.NodeRef(s.machine)
	}
	if s.node != nil {
		f.outOfService = s.node.OutOfService
		if s.node.Silent {
			f.kubeletSilentFor = s.now.Sub(s.node.Since)
		}
	}
	return f
}

func (s *scope) deleted() bool { return s.sm.DeletionTimestamp != nil }

// takenOut reports whether a user has withdrawn the machine from its cluster.
func (s *scope) takenOut() bool { return s.deleted() || s.sm.Spec.KillSwitch || !s.sm.Spec.IsEnabled() }

// clusterDeleted reports whether the Cluster is being deleted. Cluster API then deletes its
// Machines, and no new one is created.
func (s *scope) clusterDeleted() bool {
	return s.cluster != nil && s.cluster.GetDeletionTimestamp() != nil
}

func (s *scope) hasReadyNode() bool { return s.node != nil && s.node.Ready }

// readCluster reads the Cluster that the machine is lent to.
func (r *Reconciler) readCluster(ctx context.Context, s *scope) (wait, error) {
	cluster, err := capi.GetCluster(ctx, r.Client, s.sm)
	s.cluster = cluster
	return wait{}, err
}

// readMachine reads the Machine with the ScheduledMachine's name. A Machine that does not belong to
// the ScheduledMachine is never changed.
func (r *Reconciler) readMachine(ctx context.Context, s *scope) (wait, error) {
	found, err := capi.GetMachine(ctx, r.Client, key(s.sm))
	switch {
	case err != nil:
		return wait{}, err
	case found != nil && capi.OwnedBy(found, s.sm):
		s.machine = found
		return wait{}, nil
	case found != nil && capi.Restored(found, s.sm):
		return wait{}, r.readRestoredMachine(ctx, s, found)
	case s.deleted():
		return wait{}, nil
	case found != nil:
		return wait{}, foreign("Machine", s.sm)
	}
	return wait{}, r.rejectOtherName(ctx, s)
}

func (r *Reconciler) readRestoredMachine(ctx context.Context, s *scope, machine *unstructured.Unstructured) (err error) {
	if s.restored, err = r.restoredObjects(ctx, s, machine); s.restored != nil {
		s.machine = s.restored[len(s.restored)-1]
	}
	if err != nil || s.machine != nil || s.deleted() {
		return err
	}
	return &Fault{Reason: v1beta1.ReasonNameTaken, Message: fmt.Sprintf("Machine %s was created for an earlier ScheduledMachine with this name, "+
		"but its bootstrap or infrastructure object was not. Deleting the Machine also deletes those objects and resets their host, "+
		"so ask the person who created them. To replace it: kubectl -n %s delete machine %s", s.sm.Name, s.sm.Namespace, s.sm.Name)}
}

func foreign(kind string, sm *v1beta1.ScheduledMachine) error {
	return &Fault{Reason: v1beta1.ReasonNameTaken, Message: fmt.Sprintf(
		"%s %s exists and does not belong to this ScheduledMachine; if it is for another host, recreate the ScheduledMachine under another name. "+
			"Deleting that %[1]s can remove a host from its cluster and reset that host. See docs/on-call.md#nametaken", kind, key(sm))}
}

// readNode reads the Machine's Node, and sets the conditions ChildClusterReachable and
// NodeIdentityMismatch.
func (r *Reconciler) readNode(ctx context.Context, s *scope) (_ wait, err error) {
	s.child, s.childErr = r.Children.Get(childcluster.Key(s.sm))
	s.setReachable(s.childErr)
	if s.machine != nil {
		if s.identity, err = capi.ReadIdentity(ctx, r.Client, s.sm, s.machine); err != nil {
			return wait{}, err
		}
	}
	s.setWhileTrue(v1beta1.ConditionNodeIdentityMismatch, s.identity.Mismatch != "", v1beta1.ReasonNodeNotOurs, s.identity.Mismatch)
	name, seen := s.identity.Mapped, s.sm.Status.NodeRef
	s.sm.Status.NodeRef = nil
	if name == "" {
		return wait{}, nil
	}
	if s.child == nil {
		if seen != nil && seen.Name == name {
			s.sm.Status.NodeRef = seen
		}
		return wait{}, nil
	}
	node, err := s.child.Node(ctx, name)
	if node == nil {
		if s.nodeGone = err == nil; s.nodeGone {
			s.sm.Status.HostMayWrite = false // deleting the Node has released its volumes
		}
		return wait{}, err
	}
	s.node = node
	s.sm.Status.NodeRef = &v1beta1.NodeReference{Name: name, UID: node.UID}
	if seen != nil { // defaults of the API server; without them the status would always differ
		s.sm.Status.NodeRef.APIVersion, s.sm.Status.NodeRef.Kind = seen.APIVersion, seen.Kind
	}
	s.sm.Status.ProviderID = node.ProviderID
	if id := node.MachineID; id != "" && name != s.sm.Name {
		s.sm.Status.LastHost = &v1beta1.HostIdentity{NodeName: name, MachineID: id}
	}
	return wait{}, nil
}
