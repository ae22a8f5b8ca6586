package apiserver

import (
	"encoding/json"
	"fmt"
	"maps"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	fielderrors "k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Patch merges a patch into an object and returns the object as stored.
func (s *Server) Patch(kind schema.GroupKind, key types.NamespacedName, how types.PatchType, data []byte, status bool) (client.Object, error) {
	current := s.Tables.Get(kind, key)
	if current == nil {
		return nil, notFound(kind, key.Name)
	}
	var patch map[string]any
	if err := utiljson.Unmarshal(data, &patch); err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(current.DeepCopyObject())
	if err != nil {
		return nil, fmt.Errorf("encoding a %T: %w", current, err)
	}
	switch _, custom := current.(*unstructured.Unstructured); {
	case how == types.StrategicMergePatchType && custom:
		return nil, apierrors.NewBadRequest("a custom resource takes no strategic merge patch")
	case how == types.StrategicMergePatchType:
		if content, err = strategicpatch.StrategicMergeMapPatch(content, patch, current); err != nil {
			return nil, apierrors.NewBadRequest(err.Error())
		}
	case how == types.MergePatchType:
		merge(content, patch)
	default:
		return nil, apierrors.NewBadRequest("patches of type " + string(how) + " are not served")
	}
	return s.replace(kind, current, content, status)
}

// replace updates current to content.
func (s *Server) replace(kind schema.GroupKind, current client.Object, content map[string]any, status bool) (client.Object, error) {
	next, err := decode(content, current)
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	if next.GetUID() != current.GetUID() {
		return nil, apierrors.NewInvalid(kind, current.GetName(),
			fielderrors.ErrorList{fielderrors.Invalid(fielderrors.NewPath("metadata", "uid"), next.GetUID(), "field is immutable")})
	}
	return s.Update(next, status)
}

// merge applies a JSON merge patch.
func merge(into, patch map[string]any) {
	for key, value := range patch {
		inner, isObject := value.(map[string]any)
		there, wasObject := into[key].(map[string]any)
		switch {
		case value == nil:
			delete(into, key)
		case isObject && wasObject:
			merge(there, inner)
		case isObject:
			there = map[string]any{}
			merge(there, inner)
			into[key] = there
		default:
			into[key] = value
		}
	}
}

// Apply applies a configuration under a field manager. What that manager applied before and does
// not apply now is removed. Fields are labels, annotations and data; conflicts between managers are
// not found.
func (s *Server) Apply(configuration any, manager string) error {
	data, err := json.Marshal(configuration)
	if err != nil {
		return fmt.Errorf("encoding an apply configuration: %w", err)
	}
	wanted := &unstructured.Unstructured{}
	if err := wanted.UnmarshalJSON(data); err != nil {
		return apierrors.NewBadRequest(err.Error())
	}
	kind := wanted.GroupVersionKind().GroupKind()
	current := s.Tables.Get(kind, client.ObjectKeyFromObject(wanted))
	if current == nil {
		return s.createApplied(wanted, manager)
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(current.DeepCopyObject())
	if err != nil {
		return fmt.Errorf("encoding a %T: %w", current, err)
	}
	patch := fieldsIn(wanted.Object)
	withdraw(content, s.applied[current.GetUID()][manager], patch)
	merge(content, patch)
	if uid := wanted.GetUID(); uid != "" {
		merge(content, map[string]any{"metadata": map[string]any{"uid": string(uid)}})
	}
	stored, err := s.replace(kind, current, content, false)
	if err == nil {
		s.own(stored, manager, patch)
	}
	return err
}

// createApplied creates an object that is applied and does not exist. With a UID, it was another
// object that was meant.
func (s *Server) createApplied(wanted *unstructured.Unstructured, manager string) error {
	gvk := wanted.GroupVersionKind()
	if wanted.GetUID() != "" {
		return apierrors.NewConflict(resourceOf(gvk.GroupKind()), wanted.GetName(), fmt.Errorf("uid mismatch: the object does not exist"))
	}
	typed, err := s.Scheme.New(gvk)
	if err != nil {
		return apierrors.NewBadRequest(err.Error())
	}
	object, err := decode(maps.Clone(wanted.Object), typed.(client.Object))
	if err != nil {
		return err
	}
	object.GetObjectKind().SetGroupVersionKind(schema.GroupVersionKind{})
	created, err := s.Create(object)
	if err == nil {
		s.own(created, manager, fieldsIn(wanted.Object))
	}
	return err
}

func (s *Server) own(object client.Object, manager string, fields map[string]any) {
	if s.applied[object.GetUID()] == nil {
		s.applied[object.GetUID()] = map[string]map[string]any{}
	}
	s.applied[object.GetUID()][manager] = fields
}

// fieldsIn returns the fields of a configuration that can be applied.
func fieldsIn(configuration map[string]any) map[string]any {
	metadata, _ := configuration["metadata"].(map[string]any)
	fields := map[string]any{"metadata": only(metadata, "labels", "annotations")}
	maps.Copy(fields, only(configuration, "data"))
	return fields
}

func only(from map[string]any, keys ...string) map[string]any {
	kept := map[string]any{}
	for _, key := range keys {
		if value, there := from[key]; there {
			kept[key] = value
		}
	}
	return kept
}

// withdraw removes from content what before has and now has not.
func withdraw(content, before, now map[string]any) {
	for key, value := range before {
		inner, nested := value.(map[string]any)
		there, _ := content[key].(map[string]any)
		still, _ := now[key].(map[string]any)
		switch _, kept := now[key]; {
		case nested && there != nil:
			withdraw(there, inner, still)
		case !kept:
			delete(content, key)
		}
	}
}
