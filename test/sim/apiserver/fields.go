package apiserver

import (
	"fmt"
	"reflect"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// normalize returns a copy of an object as it comes back from an API server, with times in whole
// seconds for example.
func (s *Server) normalize(object client.Object) (client.Object, error) {
	if u, ok := object.(*unstructured.Unstructured); ok {
		if typed, err := s.Scheme.New(u.GroupVersionKind()); err == nil {
			return decode(u.Object, typed.(client.Object))
		}
		return object.DeepCopyObject().(client.Object), nil
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, fmt.Errorf("encoding a %T: %w", object, err)
	}
	return decode(content, object)
}

// decode returns content as an object of the type of like.
func decode(content map[string]any, like client.Object) (client.Object, error) {
	if _, ok := like.(*unstructured.Unstructured); ok {
		return &unstructured.Unstructured{Object: content}, nil
	}
	object := reflect.New(reflect.TypeOf(like).Elem()).Interface().(client.Object)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(content, object); err != nil {
		return nil, fmt.Errorf("decoding a %T: %w", like, err)
	}
	return object, nil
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
