package scheduledmachine

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
)

func (s *scope) state() state { return decide(s.facts()) }

// facts returns what the observation has found. While the child cluster is unreachable, a Node that
// was Ready counts as Ready.
func (s *scope) facts() facts {
	status := &s.sm.Status
	f := facts{
		deleted: s.deleted(), killSwitch: s.sm.Spec.KillSwitch, heldOut: status.Reclaim.Holds(), disabled: !s.sm.Spec.IsEnabled(),
		open: status.InSchedule, fault: s.fault != nil, replacing: s.replacing(), clusterDeleted: s.clusterDeleted(),
		ready: s.hasReadyNode() || s.child == nil && status.NodeRef != nil && s.before.Status.Phase == v1alpha1.PhaseActive,
	}
	if s.machine != nil {
		f.machine, f.machineDeleted = true, s.machine.GetDeletionTimestamp() != nil
		_, f.joined = capi.NodeRef(s.machine)
	}
	if s.node != nil {
		f.outOfService = drain.IsOutOfService(s.node)
		if since, silent := drain.SilentSince(s.node); silent {
			f.silentFor = s.now.Sub(since)
		}
	}
	return f
}

func (s *scope) deleted() bool { return s.sm.DeletionTimestamp != nil }

// clusterDeleted reports whether the Cluster is being deleted. Cluster API then deletes its
// Machines, and no new one is created.
func (s *scope) clusterDeleted() bool {
	return s.cluster != nil && s.cluster.GetDeletionTimestamp() != nil
}

func (s *scope) hasReadyNode() bool { return s.node != nil && nodeReady(s.node) }

// readCluster reads the Cluster that the machine is lent to.
func (r *Reconciler) readCluster(ctx context.Context, s *scope) (wait, error) {
	cluster, err := capi.GetCluster(ctx, r.Client, r.Version, s.sm)
	s.cluster = cluster
	return wait{}, err
}

// readMachine reads the Machine with the ScheduledMachine's name. A Machine that does not belong to
// the ScheduledMachine is never changed.
func (r *Reconciler) readMachine(ctx context.Context, s *scope) (wait, error) {
	found, err := capi.GetMachine(ctx, r.Client, r.Version, key(s.sm))
	if err == nil && found != nil {
		if capi.OwnedBy(found, s.sm) {
			s.machine = found
			return wait{}, nil
		}
		s.machine, err = r.adopt(ctx, s, found)
	}
	switch {
	case err != nil || s.machine != nil:
		return wait{}, err
	case s.deleted():
		return wait{}, nil
	case found != nil && capi.Restored(found, s.sm):
		return wait{}, &Fault{Reason: v1alpha1.ReasonNameTaken, Message: fmt.Sprintf("Machine %s was created for an earlier ScheduledMachine with this name, "+
			"but its bootstrap or infrastructure object was not. To replace it: kubectl -n %s delete machine %s", s.sm.Name, s.sm.Namespace, s.sm.Name)}
	case found != nil:
		return wait{}, foreign("Machine", s.sm)
	}
	return wait{}, r.rejectOtherName(ctx, s)
}

func foreign(kind string, sm *v1alpha1.ScheduledMachine) error {
	return &Fault{Reason: v1alpha1.ReasonNameTaken, Message: fmt.Sprintf(
		"%s %s exists and does not belong to this ScheduledMachine; rename the ScheduledMachine or delete that object", kind, key(sm))}
}

// readNode reads the Machine's Node, and sets the condition ChildClusterReachable.
func (r *Reconciler) readNode(ctx context.Context, s *scope) (wait, error) {
	s.child, s.childErr = r.Children.Get(childcluster.Key(s.sm))
	s.setReachable(s.childErr)
	name, err := r.nodeName(ctx, s)
	if err != nil {
		return wait{}, err
	}
	seen := s.sm.Status.NodeRef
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
	node := &corev1.Node{}
	if err := s.child.Reader.Get(ctx, types.NamespacedName{Name: name}, node); err != nil {
		s.nodeGone = apierrors.IsNotFound(err)
		return wait{}, ignoreNotFound(err, "reading Node "+name)
	}
	s.node = node
	s.sm.Status.NodeRef = &v1alpha1.NodeReference{Name: name, UID: node.UID}
	if seen != nil { // defaults of the API server; without them the status would always differ
		s.sm.Status.NodeRef.APIVersion, s.sm.Status.NodeRef.Kind = seen.APIVersion, seen.Kind
	}
	s.sm.Status.ProviderID = node.Spec.ProviderID
	if id := node.Status.NodeInfo.MachineID; id != "" && name != s.sm.Name {
		s.sm.Status.LastHost = &v1alpha1.HostIdentity{NodeName: name, MachineID: id}
	}
	return wait{}, nil
}

func (r *Reconciler) nodeName(ctx context.Context, s *scope) (string, error) {
	if s.machine == nil {
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionNodeIdentityMismatch)
		return "", nil
	}
	name, err := capi.ReadNodeName(ctx, r.Client, r.Version, s.sm, s.machine)
	var mismatch *capi.MismatchError
	if errors.As(err, &mismatch) {
		s.set(v1alpha1.ConditionNodeIdentityMismatch, yes(v1alpha1.ReasonNodeNotOurs, mismatch.Fault))
		return "", nil
	}
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionNodeIdentityMismatch)
	return name, err
}

func ignoreNotFound(err error, doing string) error {
	if err == nil || apierrors.IsNotFound(err) {
		return nil
	}
	return fmt.Errorf("%s: %w", doing, err)
}

// readInfrastructure returns the Machine's infrastructure object from the API server, or nil.
func (r *Reconciler) readInfrastructure(ctx context.Context, s *scope) (*unstructured.Unstructured, error) {
	object, err := capi.InfrastructureOf(s.sm, s.machine)
	if err != nil {
		return nil, nil //nolint:nilerr // creating it has reported the error
	}
	return capi.GetOwned(ctx, r.Live, s.sm, s.machine, object)
}

// nodeInDoubt reports whether the Machine is mapped to a Node that may belong to another machine.
func (s *scope) nodeInDoubt() bool {
	return s.condition(v1alpha1.ConditionNodeIdentityMismatch).status == metav1.ConditionTrue
}
