package emergency

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
)

// releaseLimit is the number of concurrent removals above which infrastructure objects are left to
// Cluster API. The two requests for each would delay the deletes of the other Nodes and Machines.
const releaseLimit = 5

// deleteMachine deletes the Machine and its infrastructure object, so that the provider cleans the
// host.
//
// If the clean-up or the guard kills the pods, that happens at once. Otherwise the clean-up
// would stop the kubelet before it has killed them, so the pods first get up to PodKillWait to end.
func (r *Reconciler) deleteMachine(ctx context.Context, s *scope) error {
	if s.steps.MachineDeletedAt != nil {
		return nil
	}
	machine, err := r.recordedMachine(ctx, s)
	if err != nil {
		return err
	}
	if !s.needsNoKubelet(machine) && r.kubeletNeedsTime(s) {
		return nil
	}
	return r.deleteObjects(ctx, s, machine)
}

// deleteObjects deletes the Machine and then its infrastructure object, because Cluster API takes
// up to a second to delete the latter. machine is nil if it does not exist or does not belong to
// the ScheduledMachine, since its status can be forged.
func (r *Reconciler) deleteObjects(ctx context.Context, s *scope, machine *unstructured.Unstructured) error {
	if machine == nil {
		s.steps.MachineDeletedAt = r.doneAt(s, true)
		return nil
	}
	if err := capi.DeleteMachine(ctx, r.Client, client.ObjectKeyFromObject(s.sm), s.steps.MachineUID); err != nil {
		return err
	}
	s.steps.MachineDeletedAt = r.doneAt(s, machine.GetDeletionTimestamp() != nil)
	if r.deleting.Load() <= releaseLimit {
		r.releaseHost(ctx, s, machine)
	}
	return nil
}

// releaseHost deletes the infrastructure object, unless a deletion hook or a paused Cluster forbids
// that.
func (r *Reconciler) releaseHost(ctx context.Context, s *scope, machine *unstructured.Unstructured) {
	if capi.HasDeletionHook(machine) {
		return
	}
	if err := r.deleteInfrastructure(ctx, s, machine); err != nil {
		ctrl.LoggerFrom(ctx).Info("Deleting the infrastructure object is left to Cluster API", "reason", err.Error())
	}
}

func (r *Reconciler) deleteInfrastructure(ctx context.Context, s *scope, machine *unstructured.Unstructured) error {
	cluster, err := capi.GetCluster(ctx, r.Client, s.sm)
	if err != nil || cluster == nil || capi.Paused(cluster) {
		return err
	}
	object, err := capi.GetInfrastructure(ctx, r.Live, s.sm, machine)
	if err != nil || object == nil {
		return err
	}
	uid := object.GetUID()
	return ignoreGone(r.Client.Delete(ctx, object, client.Preconditions{UID: &uid}))
}

// recordedMachine returns the Machine of the removal, or nil if it no longer exists.
func (r *Reconciler) recordedMachine(ctx context.Context, s *scope) (*unstructured.Unstructured, error) {
	machine, err := r.ownMachine(ctx, s.sm)
	if machine == nil || machine.GetUID() != s.steps.MachineUID {
		return nil, err
	}
	return machine, nil
}
