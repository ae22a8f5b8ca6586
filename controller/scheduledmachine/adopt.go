package scheduledmachine

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/events"
)

// adopt makes the ScheduledMachine the owner of a Machine that was restored from a backup or moved
// to this management cluster, and of the objects that it refers to. The Machine is patched last, so
// that an interrupted adoption is repeated.
func (r *Reconciler) adopt(ctx context.Context, s *scope) (wait, error) {
	if s.restored == nil {
		return wait{}, nil
	}
	for _, object := range s.restored {
		before := object.DeepCopy()
		capi.Adopt(object, s.sm)
		if err := r.Client.Patch(ctx, object, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
			return wait{}, fmt.Errorf("adopting %s %s: %w", object.GetKind(), object.GetName(), err)
		}
	}
	ctrl.LoggerFrom(ctx).Info("Adopted a restored Machine")
	events.Adopted(r.Events, s.sm)
	return wait{}, nil
}

// restoredObjects returns the bootstrap object, the infrastructure object and the Machine. It
// returns nil if one of the first two does not exist or was not created together with the Machine.
func (r *Reconciler) restoredObjects(ctx context.Context, s *scope, machine *unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	for _, find := range []func(*v1beta1.ScheduledMachine, *unstructured.Unstructured) (*unstructured.Unstructured, error){capi.BootstrapOf, capi.InfrastructureOf} {
		wanted, err := find(s.sm, machine)
		if err != nil {
			return nil, nil //nolint:nilerr // no object matches an invalid template
		}
		there := wanted.DeepCopy()
		err = r.Live.Get(ctx, client.ObjectKeyFromObject(wanted), there)
		if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("reading %s %s: %w", wanted.GetKind(), wanted.GetName(), err)
		}
		if !capi.CreatedTogether(there, machine, s.sm) {
			return nil, nil
		}
		objects = append(objects, there)
	}
	return append(objects, machine.DeepCopy()), nil
}
