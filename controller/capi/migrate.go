package capi

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Migrate migrates a Machine, bootstrap or infrastructure object of the Rust version:
// it adds the labels and annotations of a new object. It reports whether the object needed that.
// The owner reference is no longer a controller reference, because Cluster API adopts only objects
// without a controller. Otherwise `kubectl delete cluster` would hang.
func Migrate(object *unstructured.Unstructured, sm *v1beta1.ScheduledMachine) bool {
	if !FromRust(object, sm) {
		return false
	}
	refs := object.GetOwnerReferences()
	at := slices.IndexFunc(refs, func(ref metav1.OwnerReference) bool { return controls(ref, sm) })
	refs[at].Controller, refs[at].BlockOwnerDeletion = nil, nil
	object.SetOwnerReferences(refs)
	marked := newObject(sm, object.GroupVersionKind())
	if object.GroupVersionKind().GroupKind() == (schema.GroupKind{Group: Group, Kind: "Machine"}) {
		// Its host has no clean-up commands and no guard, so a removal has to wait for the kubelet.
		unguarded := map[string]string{v1beta1.CleansPodsAnnotation: "false", v1beta1.GuardTakesDeletionsAnnotation: "false"}
		marked.SetAnnotations(merge(marked.GetAnnotations(), creationAnnotations(sm), unguarded))
	}
	object.SetLabels(merge(object.GetLabels(), marked.GetLabels()))
	object.SetAnnotations(merge(object.GetAnnotations(), marked.GetAnnotations()))
	return true
}

// FromRust reports whether the Rust version created the object for this ScheduledMachine
// and it has not been migrated.
func FromRust(object *unstructured.Unstructured, sm *v1beta1.ScheduledMachine) bool {
	return OwnedBy(object, sm) && slices.ContainsFunc(object.GetOwnerReferences(), func(ref metav1.OwnerReference) bool { return controls(ref, sm) })
}

// controls reports whether an owner reference makes this ScheduledMachine the controller of an
// object.
func controls(ref metav1.OwnerReference, sm *v1beta1.ScheduledMachine) bool {
	group, err := schema.ParseGroupVersion(ref.APIVersion)
	return err == nil && group.Group == v1beta1.GroupVersion.Group && ref.Kind == "ScheduledMachine" &&
		ref.UID == sm.UID && ref.Controller != nil && *ref.Controller
}
