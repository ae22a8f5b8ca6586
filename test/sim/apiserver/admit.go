package apiserver

import (
	"errors"
	"maps"
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/runtime/schema"
	fielderrors "k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// custom reports whether a kind is a custom resource. All of them have a status subresource.
func custom(kind schema.GroupKind) bool {
	return strings.Contains(kind.Group, ".") && !strings.HasSuffix(kind.Group, ".k8s.io")
}

// post is Create for a client, which cannot choose the UID, nor the status of a pod or a custom
// resource.
func (s *Server) post(kind schema.GroupKind, object client.Object) (client.Object, error) {
	if object.GetResourceVersion() != "" {
		return nil, apierrors.NewInternalError(errors.New("resourceVersion should not be set on objects to be created"))
	}
	object.SetUID("")
	object.SetCreationTimestamp(metav1.Time{})
	object.SetDeletionTimestamp(nil)
	object.SetGeneration(0)
	if pod, ok := object.(*corev1.Pod); ok {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending}
	}
	if custom(kind) {
		copyField(object, reflect.New(reflect.TypeOf(object).Elem()).Interface().(client.Object), "Status")
	}
	if err := validate(kind, nil, object); err != nil {
		return nil, err
	}
	return s.Create(object)
}

// validate checks the metadata of a write. current is nil for a new object.
func validate(kind schema.GroupKind, current, next client.Object) error {
	path := fielderrors.NewPath("metadata")
	var all fielderrors.ErrorList
	if current == nil || !maps.Equal(current.GetLabels(), next.GetLabels()) {
		all = metavalidation.ValidateLabels(next.GetLabels(), path.Child("labels"))
	}
	if current != nil && current.GetDeletionTimestamp() != nil {
		all = append(all, validation.ValidateNoNewFinalizers(next.GetFinalizers(), current.GetFinalizers(), path.Child("finalizers"))...)
	}
	if current != nil && custom(kind) && next.GetResourceVersion() == "" {
		all = append(all, fielderrors.Invalid(path.Child("resourceVersion"), 0, "must be specified for an update"))
	}
	if len(all) > 0 {
		return apierrors.NewInvalid(kind, next.GetName(), all)
	}
	return nil
}

// selectable returns an error for a field by which only an informer cache can select.
func selectable(kind schema.GroupKind, options *client.ListOptions) error {
	if options.FieldSelector == nil || !custom(kind) {
		return nil
	}
	for _, required := range options.FieldSelector.Requirements() {
		if !strings.HasPrefix(required.Field, "metadata.") {
			return apierrors.NewBadRequest("field label not supported: " + required.Field)
		}
	}
	return nil
}
