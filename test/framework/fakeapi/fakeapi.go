// Package fakeapi is an API server in memory for unit tests. It adds to controller-runtime's fake
// client what the controllers rely on: UIDs of new objects, UID preconditions of deletes, and
// patches that contain a UID. Integration tests run the same code with a real API server.
package fakeapi

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// New returns a client of an API server that contains the objects.
func New(objects ...client.Object) client.WithWatch {
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, eventsv1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			panic(err) // only a duplicate registration fails
		}
	}
	s := &strict{}
	for _, object := range objects {
		s.name(object)
	}
	builder := fake.NewClientBuilder().WithScheme(scheme)
	for _, index := range childcluster.Indexes() {
		builder.WithIndex(index.Object, index.Field, index.Values)
	}
	return builder.
		WithObjects(objects...).WithStatusSubresource(&v1alpha1.ScheduledMachine{}).
		WithGlobalResourceVersionCounter().
		WithInterceptorFuncs(interceptor.Funcs{Create: s.create, Delete: s.delete, Patch: s.patch, List: list}).
		Build()
}

// list supports field selectors for the metadata of pods, which the fake client does not.
func list(ctx context.Context, c client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
	metadata, partial := into.(*metav1.PartialObjectMetadataList)
	if !partial || metadata.Kind != "PodList" {
		return c.List(ctx, into, options...)
	}
	asked := (&client.ListOptions{}).ApplyOptions(options)
	selector := asked.FieldSelector
	asked.FieldSelector = nil
	var pods corev1.PodList
	if err := c.List(ctx, &pods, asked); err != nil {
		return err
	}
	metadata.Items = nil
	for i := range pods.Items {
		of := fields.Set{"spec.nodeName": pods.Items[i].Spec.NodeName, "status.phase": string(pods.Items[i].Status.Phase)}
		if selector != nil && !selector.Matches(of) {
			continue
		}
		item := metav1.PartialObjectMetadata{ObjectMeta: pods.Items[i].ObjectMeta}
		item.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Pod"))
		metadata.Items = append(metadata.Items, item)
	}
	return nil
}

type strict struct{ last atomic.Int64 }

func (s *strict) name(object client.Object) {
	if object.GetUID() == "" {
		object.SetUID(types.UID(fmt.Sprintf("uid-%d", s.last.Add(1))))
	}
}

func (s *strict) create(ctx context.Context, c client.WithWatch, object client.Object, options ...client.CreateOption) error {
	s.name(object)
	return c.Create(ctx, object, options...)
}

func (s *strict) delete(ctx context.Context, c client.WithWatch, object client.Object, options ...client.DeleteOption) error {
	asked := (&client.DeleteOptions{}).ApplyOptions(options)
	if asked.Preconditions != nil && asked.Preconditions.UID != nil {
		there, err := read(ctx, c, object)
		if err != nil {
			return err
		}
		if want := *asked.Preconditions.UID; there.GetUID() != want {
			return apierrors.NewConflict(schema.GroupResource{Resource: kindOf(object)}, object.GetName(),
				fmt.Errorf("precondition failed: UID in precondition: %s, UID in object meta: %s", want, there.GetUID()))
		}
	}
	return c.Delete(ctx, object, options...)
}

func (s *strict) patch(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	data, err := patch.Data(object)
	if err != nil {
		return err
	}
	var named struct {
		Metadata struct {
			UID types.UID `json:"uid"`
		} `json:"metadata"`
	}
	if err := json.Unmarshal(data, &named); err != nil {
		return err
	}
	if named.Metadata.UID != "" {
		there, err := read(ctx, c, object)
		if err != nil {
			return err
		}
		if there.GetUID() != named.Metadata.UID {
			return apierrors.NewInvalid(schema.GroupKind{Kind: kindOf(object)}, object.GetName(),
				field.ErrorList{field.Invalid(field.NewPath("metadata", "uid"), named.Metadata.UID, "field is immutable")})
		}
	}
	return c.Patch(ctx, object, patch, options...)
}

// read returns the metadata of the stored object. It does not change the caller's object.
func read(ctx context.Context, c client.WithWatch, object client.Object) (client.Object, error) {
	there := object.DeepCopyObject().(client.Object)
	return there, c.Get(ctx, client.ObjectKeyFromObject(object), there)
}

// Writes returns a client that calls around for every write, with its verb and kind, for example
// "delete Node". around decides whether to call run, and returns the result.
func Writes(c client.WithWatch, around func(write string, run func() error) error) client.Client {
	try := func(verb string, object client.Object, run func() error) error {
		return around(verb+" "+kindOf(object), run)
	}
	return interceptor.NewClient(c, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			return try("create", o, func() error { return c.Create(ctx, o, options...) })
		},
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.UpdateOption) error {
			return try("update", o, func() error { return c.Update(ctx, o, options...) })
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, options ...client.PatchOption) error {
			return try("patch", o, func() error { return c.Patch(ctx, o, p, options...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.DeleteOption) error {
			return try("delete", o, func() error { return c.Delete(ctx, o, options...) })
		},
		SubResourcePatch: func(ctx context.Context, c client.Client, sub string, o client.Object, patch client.Patch, options ...client.SubResourcePatchOption) error {
			return try("patch "+sub, o, func() error { return c.SubResource(sub).Patch(ctx, o, patch, options...) })
		},
		SubResourceUpdate: func(ctx context.Context, c client.Client, sub string, o client.Object, options ...client.SubResourceUpdateOption) error {
			return try("update "+sub, o, func() error { return c.SubResource(sub).Update(ctx, o, options...) })
		},
	})
}

func kindOf(object client.Object) string {
	if kind := object.GetObjectKind().GroupVersionKind().Kind; kind != "" {
		return kind
	}
	return reflect.TypeOf(object).Elem().Name()
}
