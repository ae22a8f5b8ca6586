package capi

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const (
	// StuckDelay is the time after which an infrastructure object that still exists is reported as
	// stuck. Cleaning a host takes up to a minute.
	StuckDelay = 2 * time.Minute
	// AwaitingMachine is the message of a deletion that is not blocked.
	AwaitingMachine = "Waiting for the Machine to be deleted"
	// Resume is how a user ends a pause.
	Resume = "To resume, set the Cluster's spec.paused to false and remove any annotation cluster.x-k8s.io/paused"
	// machineFinalizer is the finalizer that Cluster API removes when its part of a deletion is done.
	machineFinalizer = "machine.cluster.x-k8s.io"
)

// Holdup is the reason and message of the condition ShuttingDown for a deleted Machine that still
// exists.
type Holdup struct {
	Reason, Message string
	// Stuck reports whether only a user can unblock the deletion.
	Stuck bool
}

// ExplainDeletion returns why a deleted Machine still exists. cluster is nil if the Cluster does
// not exist. infrastructure comes from GetStuckInfrastructure.
func ExplainDeletion(sm *v1beta1.ScheduledMachine, machine, cluster, infrastructure *unstructured.Unstructured) Holdup {
	deletion, _ := DeletionOf(machine)
	switch {
	case cluster == nil:
		return stuck(v1beta1.ReasonClusterGone, "Cluster %s does not exist, and Cluster API does not delete a Machine without it. When the host is clean: %s",
			sm.Spec.ClusterName, DropFinalizers(machine))
	case Paused(cluster):
		return stuck(v1beta1.ReasonPaused, "Cluster %s is paused, so Cluster API does not delete its Machines and the host is not cleaned. "+Resume, sm.Spec.ClusterName)
	case Paused(machine):
		return stuck(v1beta1.ReasonPaused, "Machine %s is paused, so Cluster API does not delete it. "+Resume, machine.GetName())
	case len(deletion.Hooks) > 0:
		return stuck(v1beta1.ReasonDeletionHook, "The deletion of Machine %s is blocked by the annotation %s. The client that set it removes it when its work is done",
			machine.GetName(), strings.Join(deletion.Hooks, ", "))
	case infrastructure != nil && infrastructure.GetDeletionTimestamp() != nil && len(infrastructure.GetFinalizers()) > 0:
		return stuck(v1beta1.ReasonInfrastructureStuck, "%s %s still has the finalizer %s: %s. To abandon the host without cleaning it: %s",
			infrastructure.GetKind(), infrastructure.GetName(), strings.Join(infrastructure.GetFinalizers(), ", "), stuckReason(machine), DropFinalizers(infrastructure))
	case len(machine.GetFinalizers()) > 0 && !slices.Contains(machine.GetFinalizers(), machineFinalizer):
		return stuck(v1beta1.ReasonMachineDeleting, AwaitingMachine+": it still has the finalizer %s, which the client that set it has to remove",
			strings.Join(machine.GetFinalizers(), ", "))
	}
	return Holdup{Reason: v1beta1.ReasonMachineDeleting, Message: progress(sm, machine, deletion)}
}

func stuck(reason, format string, args ...any) Holdup {
	return Holdup{Reason: reason, Message: fmt.Sprintf(format, args...), Stuck: true}
}

func progress(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, deletion Deletion) string {
	text := AwaitingMachine
	if deletion.Message != "" {
		text += ": " + reclaim.CleanReason(deletion.Message)
	}
	if !BootstrapDataReady(machine) {
		text += fmt.Sprintf(". It was deleted before its bootstrap data existed, so %s %s may remain; from %s on, "+
			"this message has the command that removes it", sm.Spec.InfrastructureSpec.Kind, InfrastructureName(machine),
			deletion.Since.Add(StuckDelay).UTC().Format("15:04:05Z"))
	}
	return text
}

// stuckReason returns why an infrastructure object still exists. k0smotron does not process its
// deletion before the bootstrap data exists.
func stuckReason(machine *unstructured.Unstructured) string {
	if !BootstrapDataReady(machine) {
		return "the Machine was deleted before its bootstrap data existed, and without it the provider never removes the finalizer"
	}
	return "the provider has not cleaned the host. Check the conditions of that object and the provider's log"
}

// DropFinalizers returns the command that removes an object's finalizers.
func DropFinalizers(object *unstructured.Unstructured) string {
	return fmt.Sprintf(`kubectl -n %s patch %s %s --type=merge -p '{"metadata":{"finalizers":null}}'`,
		object.GetNamespace(), strings.ToLower(object.GetKind()), object.GetName())
}

// BootstrapOf returns the bootstrap object to read: the one that the Machine refers to or, if
// machine is nil, the one of the template.
func BootstrapOf(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	object, err := toRead(sm, sm.Spec.BootstrapSpec, "spec.bootstrapSpec")
	if err == nil && machine != nil {
		referTo(object, BootstrapName(machine), BootstrapKind(machine))
	}
	return object, err
}

// InfrastructureOf returns the infrastructure object to read, in the same way.
func InfrastructureOf(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	object, err := toRead(sm, sm.Spec.InfrastructureSpec, "spec.infrastructureSpec")
	if err == nil && machine != nil {
		referTo(object, InfrastructureName(machine), InfrastructureKind(machine))
	}
	return object, err
}

// toRead returns an object with the template's spec. It has neither the hash nor the host's scripts,
// which are too costly to build in every reconcile.
func toRead(sm *v1beta1.ScheduledMachine, template v1beta1.ObjectTemplate, path string) (*unstructured.Unstructured, error) {
	spec, err := specOf(template, path)
	if err != nil {
		return nil, err
	}
	object := newObject(sm, schema.FromAPIVersionAndKind(template.APIVersion, template.Kind))
	object.Object["spec"] = spec
	return object, nil
}

// referTo sets the name and kind of a Machine's reference on an object. The kind in the spec may
// have changed since.
func referTo(object *unstructured.Unstructured, name string, kind schema.GroupKind) {
	if name != "" {
		object.SetName(name)
	}
	if is := object.GroupVersionKind(); kind.Kind != "" && kind != is.GroupKind() {
		object.SetGroupVersionKind(kind.WithVersion(is.Version))
	}
}

// GetOwned reads a bootstrap or infrastructure object. It returns nil if the object does not exist
// or belongs neither to the ScheduledMachine nor to its Machine. A forbidden kind counts as
// missing, because the controller could not create it either.
func GetOwned(ctx context.Context, c client.Reader, sm *v1beta1.ScheduledMachine, machine, object *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	err := c.Get(ctx, client.ObjectKeyFromObject(object), object)
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
		return nil, nil
	}
	ofMachine := machine != nil && metav1.IsControlledBy(object, machine)
	if owned := ofMachine || OwnedBy(object, sm); err != nil || !owned {
		return nil, err
	}
	return object, nil
}

// GetStuckInfrastructure reads the infrastructure object of a Machine that was deleted more than
// StuckDelay ago. Otherwise it returns nil.
func GetStuckInfrastructure(ctx context.Context, c client.Reader, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, now time.Time) (*unstructured.Unstructured, error) {
	deletion, deleted := DeletionOf(machine)
	if !deleted || now.Before(deletion.Since.Add(StuckDelay)) {
		return nil, nil
	}
	return GetInfrastructure(ctx, c, sm, machine)
}

// GetInfrastructure is GetOwned for the infrastructure object of a Machine.
func GetInfrastructure(ctx context.Context, c client.Reader, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	object, err := InfrastructureOf(sm, machine)
	if err != nil {
		return nil, nil //nolint:nilerr // no object was created from an invalid template
	}
	return GetOwned(ctx, c, sm, machine, object)
}
