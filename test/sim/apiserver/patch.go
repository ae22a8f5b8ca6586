package apiserver

import (
	"cmp"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	fielderrors "k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// patch merges a patch into an object and returns the object as stored.
func (s *Server) patch(kind schema.GroupKind, current client.Object, how types.PatchType, data []byte, status bool) (client.Object, error) {
	var patch map[string]any
	err := utiljson.Unmarshal(data, &patch)
	content := encode(patchable(current, status))
	switch {
	case err != nil:
		return nil, apierrors.NewBadRequest(err.Error())
	case how == types.StrategicMergePatchType && !custom(kind):
		if content, err = strategicpatch.StrategicMergeMapPatch(content, patch, current); err != nil {
			return nil, apierrors.NewBadRequest(err.Error())
		}
	case how == types.MergePatchType:
		merge(content, patch)
	default:
		return nil, apierrors.NewBadRequest("patches of type " + string(how) + " are not served for " + kind.Kind)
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
	next.SetResourceVersion(cmp.Or(next.GetResourceVersion(), current.GetResourceVersion()))
	return s.update(kind, current, next, status)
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

// patchable saves converting the spec for a patch of the status.
func patchable(object client.Object, status bool) client.Object {
	if sm, ok := object.(*v1beta1.ScheduledMachine); ok && status {
		return &v1beta1.ScheduledMachine{ObjectMeta: sm.ObjectMeta, Status: sm.Status}
	}
	return object
}
