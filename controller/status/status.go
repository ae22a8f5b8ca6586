// Package status writes the status of ScheduledMachines, and decides from a status whether its machine
// needs a person.
package status

import (
	"context"
	"encoding/json"
	"errors"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// +kubebuilder:rbac:groups=5spot.finos.org,resources=scheduledmachines/status,verbs=patch

// Patch replaces stored, the status as it was read, with sm.Status, and sm with the answer of the
// API server. It fails with a conflict if the object has changed since it was read. The conditions
// of stored do not matter.
func Patch(ctx context.Context, c client.StatusClient, sm *v1beta1.ScheduledMachine, stored *v1beta1.ScheduledMachineStatus) error {
	sm.Status.Ready = sm.Status.Phase == v1beta1.PhaseActive
	before, errBefore := runtime.DefaultUnstructuredConverter.ToUnstructured(stored)
	after, errAfter := runtime.DefaultUnstructuredConverter.ToUnstructured(&sm.Status)
	if err := errors.Join(errBefore, errAfter); err != nil {
		return err
	}
	before["conditions"] = nil
	markRemoved(before, after)
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"resourceVersion": sm.ResourceVersion}, "status": after})
	if err != nil {
		return err
	}
	return c.Status().Patch(ctx, sm, client.RawPatch(types.MergePatchType, patch))
}

// markRemoved sets the fields that only before has to null in after. Unlike client.MergeFrom, the
// patch keeps unchanged fields, so that the first one stores inSchedule: false.
func markRemoved(before, after map[string]any) {
	for name, was := range before {
		switch is := after[name].(type) {
		case nil:
			after[name] = nil
		case map[string]any:
			fields, _ := was.(map[string]any)
			markRemoved(fields, is)
		}
	}
}
