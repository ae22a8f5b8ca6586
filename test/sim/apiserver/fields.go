package apiserver

import (
	"reflect"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// normalize returns a copy of an object as it comes back from an API server, with times in whole
// seconds for example.
func (s *Server) normalize(object client.Object) (client.Object, error) {
	if typed, err := s.Scheme.New(object.GetObjectKind().GroupVersionKind()); err == nil {
		return decode(encode(object), typed.(client.Object))
	}
	return decode(encode(object), object)
}

// must is for errors that only a mistake in a test can cause.
func must[T any](value T, err error) T {
	utilruntime.Must(err)
	return value
}

// encode returns a copy of an object's content.
func encode(object client.Object) map[string]any {
	if u, ok := object.(*unstructured.Unstructured); ok {
		return u.DeepCopy().Object
	}
	return must(runtime.DefaultUnstructuredConverter.ToUnstructured(object))
}

// decode returns content as an object of the type of like.
func decode(content map[string]any, like client.Object) (client.Object, error) {
	if _, ok := like.(*unstructured.Unstructured); ok {
		return &unstructured.Unstructured{Object: content}, nil
	}
	object := reflect.New(reflect.TypeOf(like).Elem()).Interface().(client.Object)
	return object, runtime.DefaultUnstructuredConverter.FromUnstructured(content, object)
}

// copyInto makes into a deep copy of an object, which may have another Go type.
func copyInto(into, from client.Object) {
	partial, wantsMetadata := into.(*metav1.PartialObjectMetadata)
	typed, hasMetadata := from.(metav1.ObjectMetaAccessor)
	switch {
	case reflect.TypeOf(into) == reflect.TypeOf(from):
		reflect.ValueOf(into).Elem().Set(reflect.ValueOf(from.DeepCopyObject()).Elem())
	case wantsMetadata && hasMetadata: // a drain lists pods like this, and converting them is slow
		typed.GetObjectMeta().(*metav1.ObjectMeta).DeepCopyInto(&partial.ObjectMeta)
	default:
		converted := must(decode(encode(from), into))
		converted.GetObjectKind().SetGroupVersionKind(into.GetObjectKind().GroupVersionKind())
		copyInto(into, converted)
	}
}

// field returns the field Spec or Status of an object, or nil when it has none.
func field(object client.Object, name string) any {
	if u, ok := object.(*unstructured.Unstructured); ok {
		return u.Object[strings.ToLower(name)]
	}
	value := reflect.ValueOf(object).Elem().FieldByName(name)
	if !value.IsValid() {
		return nil
	}
	return value.Interface()
}

// copyField sets the field Spec or Status of an object to that of from, and shares it.
func copyField(into, from client.Object, name string) {
	if u, ok := into.(*unstructured.Unstructured); ok {
		key := strings.ToLower(name)
		delete(u.Object, key)
		if value := field(from, name); value != nil {
			u.Object[key] = value
		}
		return
	}
	if target := reflect.ValueOf(into).Elem().FieldByName(name); target.IsValid() {
		target.Set(reflect.ValueOf(from).Elem().FieldByName(name))
	}
}

// keepSystemFields restores the metadata that no client can change.
func keepSystemFields(into, current client.Object) {
	into.SetUID(current.GetUID())
	into.SetCreationTimestamp(current.GetCreationTimestamp())
	into.SetGeneration(current.GetGeneration())
	into.SetDeletionTimestamp(current.GetDeletionTimestamp())
	into.SetDeletionGracePeriodSeconds(current.GetDeletionGracePeriodSeconds())
}
