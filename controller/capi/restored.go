package capi

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Restored reports whether a Machine was created for a ScheduledMachine with the same name and
// another UID. Backup tools and `clusterctl move` create both objects again, and keep the
// annotations. The earlier ScheduledMachine no longer exists, because the name is the same.
func Restored(machine *unstructured.Unstructured, sm *v1beta1.ScheduledMachine) bool {
	uid, marked := machine.GetAnnotations()[v1beta1.OwnerUIDAnnotation]
	return marked && uid != string(sm.UID) && machine.GetDeletionTimestamp() == nil &&
		machine.GetNamespace() == sm.Namespace && machine.GetName() == sm.Name &&
		machine.GetLabels()[v1beta1.ScheduledMachineLabel] == sm.Name &&
		cluster(machine) == sm.Spec.ClusterName && metav1.GetControllerOf(machine) == nil
}

// IsLent reports whether a Machine was created for a ScheduledMachine, which may no longer exist. A
// user's copy of such a Machine has another name than its label.
func IsLent(machine metav1.Object) bool {
	return machine.GetLabels()[v1beta1.ScheduledMachineLabel] == machine.GetName() && machine.GetAnnotations()[v1beta1.OwnerUIDAnnotation] != ""
}

// CreatedTogether reports whether an object was created for the same ScheduledMachine as a restored
// Machine, or was adopted by this one already. Its template can have changed since then.
func CreatedTogether(object, machine *unstructured.Unstructured, sm *v1beta1.ScheduledMachine) bool {
	uid, marked := object.GetAnnotations()[v1beta1.OwnerUIDAnnotation]
	sameOwner := uid == machine.GetAnnotations()[v1beta1.OwnerUIDAnnotation] || uid == string(sm.UID)
	return marked && sameOwner
}

// Adopt makes the ScheduledMachine the owner of an object that was created for its previous UID.
func Adopt(object *unstructured.Unstructured, sm *v1beta1.ScheduledMachine) {
	annotations := merge(object.GetAnnotations(), map[string]string{v1beta1.OwnerUIDAnnotation: string(sm.UID)})
	if object.GetKind() == "Machine" {
		annotations[v1beta1.AdoptedAnnotation] = object.GetAnnotations()[v1beta1.OwnerUIDAnnotation]
		refs := slices.DeleteFunc(object.GetOwnerReferences(), func(ref metav1.OwnerReference) bool { return ref.Kind == "ScheduledMachine" })
		object.SetOwnerReferences(append(refs, ownerReference(sm)))
	}
	object.SetAnnotations(annotations)
}

// MovedAway reports whether `clusterctl move` has copied the ScheduledMachine to another management
// cluster and removes it from this one.
func MovedAway(sm *v1beta1.ScheduledMachine) bool {
	_, moved := sm.Annotations[DeleteForMoveAnnotation]
	return moved
}
