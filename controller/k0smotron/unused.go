package k0smotron

import (
	"reflect"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Finalizer is added to every RemoteMachine at once. k0smotron 2.1 never removes it from one without a
// Machine.
const Finalizer = "remotemachine.k0smotron.io/finalizer"

// IsUnused reports whether an object is a RemoteMachine without any sign of an attempt to join.
// k0smotron contacts the host only once a Machine owns the object, and writes the status after each
// attempt. A restore can drop owner and status, but keeps the spec and the annotations.
func IsUnused(object *unstructured.Unstructured) bool {
	status, _, _ := unstructured.NestedMap(object.Object, "status")
	providerID, _, _ := unstructured.NestedString(object.Object, "spec", "providerID")
	if reflect.DeepEqual(status, map[string]any{"initialization": map[string]any{"provisioned": false}}) {
		status = nil // k0smotron's conversion gives this status to every new object of v1beta1
	}
	attempted := len(status) > 0 || providerID != "" || object.GetAnnotations()[v1beta1.JoinAttemptAnnotation] != ""
	return object.GroupVersionKind().GroupKind().String() == remoteMachineKind && len(object.GetOwnerReferences()) == 0 && !attempted
}
