package scheduledmachine

import (
	"cmp"
	"context"
	"errors"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/internal/times"
)

// stuckCheckInterval is the interval at which a stuck deletion is checked. The infrastructure
// object is not watched.
const stuckCheckInterval = 30 * time.Second

// awaitDeletion returns why a deleted Machine still exists, and frees a host that the provider does
// not clean.
func (r *Reconciler) awaitDeletion(ctx context.Context, s *scope) (wait, error) {
	infrastructure, err := capi.GetStuckInfrastructure(ctx, r.Live, s.sm, s.machine, s.now)
	if err != nil {
		return wait{}, err
	}
	holdup := capi.ExplainDeletion(s.sm, s.machine, s.cluster, infrastructure)
	until := s.machine.GetDeletionTimestamp().Add(capi.StuckDelay)
	if s.reached(until) {
		until = s.after(stuckCheckInterval)
	}
	if holdup.Reason == v1beta1.ReasonInfrastructureStuck && s.node != nil && !s.node.Deleted && !s.paused() {
		if err := r.deleteStuckNode(ctx, s); err != nil { // the holdup is still reported
			ctrl.LoggerFrom(ctx).Error(err, "Deleting the Node of a stuck Machine failed", "node", s.node.Name)
		}
	}
	return wait{reason: holdup.Reason, message: holdup.Message, until: until}, nil
}

// deleteStuckNode deletes the Node, so that the guard cleans the host without SSH. A kubelet first
// gets time to unmount its volumes. A silent Node with volumes stays until its host is known to be off.
func (r *Reconciler) deleteStuckNode(ctx context.Context, s *scope) error {
	if s.node.UsesVolumes() && !s.node.OutOfService {
		s.beginShutdown()
		if s.node.Silent {
			_, err := r.releasePods(ctx, s)
			return err
		}
		shutdown := s.sm.Status.Shutdown
		shutdown.DrainedAt = cmp.Or(shutdown.DrainedAt, new(times.Micro(s.now)))
		if !s.reached(shutdown.DrainedAt.Add(unmountTimeout)) {
			return errors.Join(r.cordon(ctx, s), drain.DeletePodsWithVolumes(ctx, s.child, s.node))
		}
	}
	_, _ = markRemainingPods(ctx, s) // it only logs its errors
	return s.child.DeleteNode(ctx, s.node.Name, s.node.UID)
}

// awaitPreviousMachine is awaitDeletion for a machine that is due.
func (r *Reconciler) awaitPreviousMachine(ctx context.Context, s *scope) (wait, error) {
	result, err := r.awaitDeletion(ctx, s)
	result.message = "The previous Machine is still being deleted. " + result.message
	return result, err
}

// leaveToEmergency leaves the removal and the status to package emergency.
func leaveToEmergency(_ context.Context, s *scope) (wait, error) {
	s.finished = true
	return wait{}, nil
}

// finalize removes the finalizer when the Machine no longer exists. Before that it deletes the
// objects of an interrupted creation.
func (r *Reconciler) finalize(ctx context.Context, s *scope) (wait, error) {
	left, err := capi.GetMachine(ctx, r.Live, key(s.sm))
	if exists := left != nil && capi.OwnedBy(left, s.sm); err != nil || exists {
		return wait{}, err
	}
	if err := r.deleteOrphans(ctx, s); err != nil {
		return wait{}, err
	}
	updated := s.sm.DeepCopy()
	if !controllerutil.RemoveFinalizer(updated, v1beta1.Finalizer) {
		return wait{}, nil
	}
	s.finished = true
	return wait{}, client.IgnoreNotFound(r.Client.Patch(ctx, updated, client.MergeFromWithOptions(s.sm, client.MergeFromWithOptimisticLock{})))
}

// deleteOrphans deletes the ScheduledMachine's bootstrap and infrastructure objects that no
// Machine owns. Those that a Machine owns are deleted by Cluster API.
func (r *Reconciler) deleteOrphans(ctx context.Context, s *scope) error {
	bootstrap, bootstrapErr := capi.BootstrapOf(s.sm, nil)
	infrastructure, infrastructureErr := capi.InfrastructureOf(s.sm, nil)
	if bootstrapErr != nil || infrastructureErr != nil {
		return nil //nolint:nilerr // no object was created from an invalid template
	}
	return errors.Join(r.deleteOwned(ctx, s, bootstrap), r.deleteOwned(ctx, s, infrastructure))
}

func (r *Reconciler) deleteOwned(ctx context.Context, s *scope, object *unstructured.Unstructured) error {
	there, err := capi.GetOwned(ctx, r.Live, s.sm, s.machine, object)
	if err != nil || there == nil || metav1.GetControllerOf(there) != nil {
		return err
	}
	uid, version := there.GetUID(), there.GetResourceVersion()
	if err := r.Client.Delete(ctx, there.DeepCopy(), client.Preconditions{UID: &uid, ResourceVersion: &version}); err != nil {
		return client.IgnoreNotFound(err)
	}
	if there, err = capi.GetOwned(ctx, r.Live, s.sm, s.machine, object); there != nil {
		_, err = r.releaseUnused(ctx, s, there)
	}
	return err
}
