package emergency

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/failure"
)

// beginTermination reports whether the kill switch has a Machine to remove, and prepares
// status.termination.
func (r *Reconciler) beginTermination(ctx context.Context, s *scope) (bool, error) {
	machine, err := r.ownMachine(ctx, s.sm)
	if err != nil || machine == nil {
		return false, err
	}
	id, err := capi.ReadIdentity(ctx, r.Client, s.sm, machine)
	if err != nil {
		return false, err
	}
	uid, err := s.nodeUID(ctx, id.Mapped)
	if err != nil {
		return false, err
	}
	s.steps = &v1beta1.Removal{NodeName: id.Mapped, NodeUID: uid, MachineUID: machine.GetUID(), ObservedAt: *r.now()}
	ctrl.LoggerFrom(ctx).Info("Removing the machine, because spec.killSwitch is true", "node", id.Mapped)
	return true, nil
}

// nodeUID reads a Node's UID from the API server. It returns "" if there is no such Node or no
// connection.
func (s *scope) nodeUID(ctx context.Context, name string) (types.UID, error) {
	if name == "" || s.child == nil {
		return "", nil
	}
	node, err := s.child.LiveNode(ctx, name)
	if node == nil {
		return "", err
	}
	return node.UID, nil
}

// findNode looks for the Node if the kill switch was recorded without a connection to the child
// cluster. An error does not stop the removal: the next reconcile tries again.
func (r *Reconciler) findNode(ctx context.Context, s *scope) {
	if s.reclaim != nil || s.child == nil || s.steps.NodeUID != "" || s.steps.MachineDeletedAt != nil {
		return
	}
	machine, err := r.ownMachine(ctx, s.sm)
	if err != nil || machine == nil {
		return
	}
	id, err := capi.ReadIdentity(ctx, r.Client, s.sm, machine)
	if err != nil {
		return
	}
	if uid, err := s.nodeUID(ctx, id.Mapped); err == nil {
		s.steps.NodeName, s.steps.NodeUID = id.Mapped, uid
	}
}

// isCancelled reports whether the kill switch was set to false before anything was deleted, while
// the removal waited for its host.
func (s *scope) isCancelled() bool {
	return s.recorded && s.reclaim == nil && !s.sm.Spec.KillSwitch && s.steps.NodeDeletedAt == nil && s.steps.MachineDeletedAt == nil
}

// cancelTermination keeps the machine in its cluster. Without a connection to that cluster, package
// scheduledmachine returns the Node to service later.
func (r *Reconciler) cancelTermination(ctx context.Context, s *scope) error {
	switch err := s.undoCordon(ctx); {
	case apierrors.IsNotFound(err):
		s.steps.NodeDeletedAt = r.now() // too late: the retry continues the removal
		return err
	case ignoreGone(err) != nil:
		return failure.OfChild(err)
	}
	err := r.store(ctx, s, func(status *v1beta1.ScheduledMachineStatus) {
		status.Termination = nil
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionShuttingDown)
		meta.RemoveStatusCondition(&status.Conditions, v1beta1.ConditionHostAway)
	})
	if err == nil {
		*s.known = remembered{written: s.sm.DeepCopy()}
	}
	return err
}
