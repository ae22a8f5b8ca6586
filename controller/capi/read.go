package capi

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// OwnedBy reports whether the object belongs to this ScheduledMachine, and not to an earlier one
// with the same name. The annotation decides or, if there is none, the controller reference that
// the Rust version set. Labels and other owner references are ignored, because other
// clients set them, too.
//
// Annotation and reference hold a UID, which only the API server assigns, so a new ScheduledMachine
// cannot take over existing objects. To set the UID of a ScheduledMachine on an object, a client
// needs write access to that object.
func OwnedBy(object metav1.Object, sm *v1beta1.ScheduledMachine) bool {
	if sm.UID == "" || object.GetNamespace() != sm.Namespace {
		return false
	}
	if uid, marked := object.GetAnnotations()[v1beta1.OwnerUIDAnnotation]; marked {
		return uid == string(sm.UID)
	}
	return slices.ContainsFunc(object.GetOwnerReferences(), func(ref metav1.OwnerReference) bool { return controls(ref, sm) })
}

// NodeRef returns the name of the Node that Cluster API mapped to a Machine.
func NodeRef(machine *unstructured.Unstructured) (name string, ok bool) {
	name = text(machine, "status", "nodeRef", "name")
	return name, name != ""
}

// BootstrapName returns the name of the bootstrap object that a Machine refers to.
func BootstrapName(machine *unstructured.Unstructured) string {
	return text(machine, "spec", "bootstrap", "configRef", "name")
}

// InfrastructureName returns the name of the infrastructure object that a Machine refers to.
func InfrastructureName(machine *unstructured.Unstructured) string {
	return text(machine, "spec", "infrastructureRef", "name")
}

// BootstrapKind returns the group and kind of the bootstrap object that a Machine refers to.
func BootstrapKind(machine *unstructured.Unstructured) schema.GroupKind {
	return kindOf(machine, "spec", "bootstrap", "configRef")
}

// InfrastructureKind returns the group and kind of the infrastructure object that a Machine refers
// to.
func InfrastructureKind(machine *unstructured.Unstructured) schema.GroupKind {
	return kindOf(machine, "spec", "infrastructureRef")
}

func kindOf(machine *unstructured.Unstructured, ref ...string) schema.GroupKind {
	at := func(field string) string { return text(machine, append(slices.Clone(ref), field)...) }
	return schema.GroupKind{Group: at("apiGroup"), Kind: at("kind")}
}

// BootstrapDataReady reports whether a Machine has bootstrap data. If it is deleted without it, its
// infrastructure object remains forever, because k0smotron waits for the data first.
func BootstrapDataReady(machine *unstructured.Unstructured) bool {
	return text(machine, "spec", "bootstrap", "dataSecretName") != ""
}

// Deletion is the state of a Machine's deletion.
type Deletion struct {
	// Since is the deletion timestamp, in whole seconds.
	Since time.Time
	// Hooks are the annotations that block the deletion, sorted. Only the clients that set them may
	// remove them.
	Hooks []string
	// Message is Cluster API's message about what it waits for.
	Message string
}

// DeletionOf returns the state of a Machine's deletion, and whether the Machine is being deleted.
func DeletionOf(machine *unstructured.Unstructured) (Deletion, bool) {
	deleted := machine.GetDeletionTimestamp()
	if deleted == nil {
		return Deletion{}, false
	}
	message, _ := condition(machine, "Deleting")
	return Deletion{Since: deleted.Time, Hooks: deletionHooks(machine), Message: message}, true
}

// HasDeletionHook reports whether the Machine has a pre-drain or pre-terminate hook annotation. Its
// host must not be cleaned before the hook is removed.
func HasDeletionHook(machine *unstructured.Unstructured) bool {
	return len(deletionHooks(machine)) > 0
}

func deletionHooks(machine *unstructured.Unstructured) []string {
	var hooks []string
	for key := range machine.GetAnnotations() {
		if strings.HasPrefix(key, preDrainHookPrefix) || strings.HasPrefix(key, preTerminateHookPrefix) {
			hooks = append(hooks, key)
		}
	}
	slices.Sort(hooks)
	return hooks
}

// Paused reports whether an object is paused, by spec.paused of a Cluster or by annotation.
func Paused(object *unstructured.Unstructured) bool {
	paused, _, _ := unstructured.NestedBool(object.Object, "spec", "paused")
	return paused || HasPausedAnnotation(object)
}

// HasPausedAnnotation reports whether the annotation that pauses objects of Cluster API is set. Its
// value has no meaning.
func HasPausedAnnotation(object metav1.Object) bool {
	_, annotated := object.GetAnnotations()[pausedAnnotation]
	return annotated
}

// text returns a string field, or "" if it is absent.
func text(object *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(object.Object, path...)
	return value
}
