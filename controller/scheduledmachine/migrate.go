package scheduledmachine

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// migrate migrates the objects of the Rust version. The Machine is migrated last, so
// that an interrupted migration is repeated. A failure sets the condition NotBroughtOver and blocks
// no other step: the machine can also be removed without the migration.
func (r *Reconciler) migrate(ctx context.Context, s *scope) (wait, error) {
	if s.machine == nil || !capi.Migrate(s.machine.DeepCopy(), s.sm) {
		return wait{}, nil
	}
	err := r.migrateAll(ctx, s)
	if err == nil {
		return wait{}, nil
	}
	ctrl.LoggerFrom(ctx).Error(err, "Migrating a Machine of FINOS' Rust implementation failed")
	if !apierrors.IsConflict(err) {
		s.confirm(v1beta1.ConditionNotBroughtOver, v1beta1.ReasonRefused,
			err.Error()+". Until the migration succeeds, Cluster API may drain the Machine itself, and `kubectl delete cluster` hangs")
	}
	return wait{until: s.after(faultRetryInterval)}, nil
}

func (r *Reconciler) migrateAll(ctx context.Context, s *scope) error {
	for _, find := range []func(*v1beta1.ScheduledMachine, *unstructured.Unstructured) (*unstructured.Unstructured, error){capi.BootstrapOf, capi.InfrastructureOf} {
		object, err := find(s.sm, s.machine)
		if err != nil {
			continue // the kind is unknown; migrate at least the Machine
		}
		if object, err = capi.GetOwned(ctx, r.Live, s.sm, s.machine, object); err != nil {
			return fmt.Errorf("migrating the objects of Machine %s: %w", s.sm.Name, err)
		}
		if object == nil {
			continue
		}
		if err := r.migrateObject(ctx, s, object); err != nil {
			return err
		}
	}
	ctrl.LoggerFrom(ctx).Info("Migrating a Machine of FINOS' Rust implementation")
	ours := s.machine.DeepCopy() // the original belongs to the informer cache
	if err := r.migrateObject(ctx, s, ours); err != nil {
		return err
	}
	s.machine = ours
	return nil
}

// rejectOtherName returns a Fault if the Rust version created a Machine for this
// ScheduledMachine under another name. A second Machine would join the same host twice. The
// existing one cannot be managed, because Nodes are assigned to ScheduledMachines by name.
func (r *Reconciler) rejectOtherName(ctx context.Context, s *scope) error {
	all, err := capi.ListMachines(ctx, r.Client, s.sm.Namespace)
	if err != nil {
		return err
	}
	for i := range all {
		if name := all[i].GetName(); name != s.sm.Name && capi.FromRust(&all[i], s.sm) {
			return &Fault{Reason: v1beta1.ReasonOtherName, Message: fmt.Sprintf("Machine %s was created for this ScheduledMachine by FINOS' Rust implementation, under another name. "+
				"It neither follows the schedule nor can be reclaimed. To replace it: kubectl -n %s delete machine %s", name, s.sm.Namespace, name)}
		}
	}
	return nil
}

func (r *Reconciler) migrateObject(ctx context.Context, s *scope, object *unstructured.Unstructured) error {
	before := object.DeepCopy()
	if !capi.Migrate(object, s.sm) {
		return nil
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := client.IgnoreNotFound(r.Client.Patch(ctx, object, patch)); err != nil {
		return fmt.Errorf("migrating %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}
