package apiserver

import (
	"context"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Reader serves Tables as an informer cache does: without a call, and as old as the Tables are.
type Reader struct {
	Tables Tables
	Scheme *runtime.Scheme
}

// Get implements client.Reader.
func (r Reader) Get(_ context.Context, key types.NamespacedName, into client.Object, _ ...client.GetOption) error {
	kind := kindOf(into, r.Scheme)
	found := r.Tables.Get(kind, key)
	if found == nil {
		return notFound(kind, key.Name)
	}
	copyInto(into, found)
	return nil
}

// List implements client.Reader.
func (r Reader) List(_ context.Context, into client.ObjectList, opts ...client.ListOption) error {
	kind := kindOf(into, r.Scheme)
	return fill(into, r.Tables.All(kind), opts...)
}

// fill puts those of the objects into a list that the options select.
func fill(into client.ObjectList, all []client.Object, opts ...client.ListOption) error {
	options := &client.ListOptions{}
	options.ApplyOptions(opts)
	shared := options.UnsafeDisableDeepCopy != nil && *options.UnsafeDisableDeepCopy
	item := reflect.ValueOf(into).Elem().FieldByName("Items").Type().Elem()
	selects := selector(options)
	var selected []runtime.Object
	for _, object := range all {
		switch {
		case !selects(object):
		case shared && reflect.TypeOf(object).Elem() == item:
			selected = append(selected, object)
		default:
			copied := reflect.New(item).Interface().(client.Object)
			copied.GetObjectKind().SetGroupVersionKind(itemKind(into))
			copyInto(copied, object)
			selected = append(selected, copied)
		}
	}
	return meta.SetList(into, selected)
}

// selector returns whether the options select an object, by its fields or the controller's indexes.
func selector(options *client.ListOptions) func(client.Object) bool {
	byFields := func(client.Object) bool { return true }
	if required := options.FieldSelector; required != nil {
		byFields = func(object client.Object) bool { return required.Matches(fieldsOf(object)) }
		for _, index := range childcluster.Indexes() {
			if value, ok := required.RequiresExactMatch(index.Field); ok {
				byFields = func(object client.Object) bool { return slices.Contains(index.Values(object), value) }
			}
		}
	}
	return func(object client.Object) bool {
		return (options.Namespace == "" || options.Namespace == object.GetNamespace()) &&
			(options.LabelSelector == nil || options.LabelSelector.Matches(labels.Set(object.GetLabels()))) && byFields(object)
	}
}

// fieldsOf returns the fields by which the API server selects.
func fieldsOf(object client.Object) fields.Set {
	set := fields.Set{"metadata.name": object.GetName(), "metadata.namespace": object.GetNamespace()}
	if pod, ok := object.(*corev1.Pod); ok {
		set["spec.nodeName"], set["status.phase"] = pod.Spec.NodeName, string(pod.Status.Phase)
	}
	return set
}

// kindOf returns the kind of an object, or of the items of a list. It panics on a Go type that the
// scheme does not have.
func kindOf(object runtime.Object, scheme *runtime.Scheme) schema.GroupKind {
	gvk := object.GetObjectKind().GroupVersionKind()
	if gvk.Empty() {
		gvk = must(apiutil.GVKForObject(object, scheme))
	}
	return schema.GroupKind{Group: gvk.Group, Kind: strings.TrimSuffix(gvk.Kind, "List")}
}

// itemKind returns the kind of a list's items.
func itemKind(list client.ObjectList) schema.GroupVersionKind {
	gvk := list.GetObjectKind().GroupVersionKind()
	gvk.Kind = strings.TrimSuffix(gvk.Kind, "List")
	return gvk
}

func resourceOf(kind schema.GroupKind) schema.GroupResource {
	return schema.GroupResource{Group: kind.Group, Resource: strings.ToLower(kind.Kind) + "s"}
}

func notFound(kind schema.GroupKind, name string) error {
	return apierrors.NewNotFound(resourceOf(kind), name)
}
