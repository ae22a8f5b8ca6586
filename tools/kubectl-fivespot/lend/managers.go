package lend

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// creator is the field manager of a new machine. Flux only takes over managers whose name begins with
// kubectl, and it can only remove a field that it has taken over.
const creator = client.FieldOwner("kubectl-fivespot")

// runtimeManager is the field manager of changes that have to survive a sync of Flux.
const runtimeManager = "5spot"

// KeepRuntimeFields makes runtimeManager a second owner of those fields of a new machine that are
// not kept in Git. Otherwise Flux would remove them, including the days off.
func (m *Machine) KeepRuntimeFields(ctx context.Context, c client.Client) error {
	fields := map[string]any{}
	for _, path := range []string{"enabled", "killSwitch", "schedule.enabled", "schedule.except", openUntil} {
		fields[path], _, _ = unstructured.NestedFieldNoCopy(m.Object, inSpec(path)...)
	}
	kept := Model{newObject(m.GetAPIVersion(), kind, m.GetNamespace(), m.GetName())}
	if err := kept.Set(fields); err != nil || kept.Object["spec"] == nil {
		return err
	}
	err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(kept.Unstructured), client.FieldOwner(runtimeManager))
	// Lending does not require the right to patch, and a value that was changed meanwhile stays. The
	// command in the GitOps guide covers both cases.
	if err == nil || apierrors.IsForbidden(err) || apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("%s was created, but setting its field manager failed: %w; "+
		"before Flux manages it, follow docs/guides/gitops.md#move-existing-machines-into-git", m.GetName(), err)
}
