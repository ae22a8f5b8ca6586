package stubk0smotron

import (
	"context"
	"fmt"
	"path/filepath"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// Groups of Cluster API and its providers.
const (
	clusterGroup        = "cluster.x-k8s.io"
	bootstrapGroup      = "bootstrap.cluster.x-k8s.io"
	infrastructureGroup = "infrastructure.cluster.x-k8s.io"
	controlPlaneGroup   = "controlplane.cluster.x-k8s.io"

	// version is the storage version. Objects of other versions are read as well.
	version = "v1beta2"

	clusterNameLabel = "cluster.x-k8s.io/cluster-name"
)

// CRDDirectory returns the directory of the provider CRDs.
func CRDDirectory() string {
	return filepath.Join(controlplane.Root(), "test", "framework", "stubk0smotron", "crds")
}

// newObject returns an empty object of a kind. The stub uses no Go types: it needs a few fields,
// and the module of Cluster API requires another minor version of Kubernetes.
func newObject(group, kind string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(schema.GroupVersionKind{Group: group, Version: version, Kind: kind})
	return object
}

func newMachine() *unstructured.Unstructured { return newObject(clusterGroup, "Machine") }
func newWorkerConfig() *unstructured.Unstructured {
	return newObject(bootstrapGroup, "K0sWorkerConfig")
}
func newRemoteMachine() *unstructured.Unstructured {
	return newObject(infrastructureGroup, "RemoteMachine")
}

// stringField returns the string at a path, or "".
func stringField(object *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(object.Object, path...)
	return value
}

// boolField returns the boolean at a path, or false.
func boolField(object *unstructured.Unstructured, path ...string) bool {
	value, _, _ := unstructured.NestedBool(object.Object, path...)
	return value
}

// owner returns the Machine that owns object, or nil if Cluster API has not set the owner yet.
func owner(ctx context.Context, reader client.Reader, object *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	for _, reference := range object.GetOwnerReferences() {
		gv, err := schema.ParseGroupVersion(reference.APIVersion)
		if err != nil || gv.Group != clusterGroup || reference.Kind != "Machine" {
			continue
		}
		machine := newMachine()
		key := client.ObjectKey{Namespace: object.GetNamespace(), Name: reference.Name}
		if err := reader.Get(ctx, key, machine); err != nil {
			return nil, fmt.Errorf("reading Machine %s, the owner of %s %s: %w", key, object.GetKind(), object.GetName(), err)
		}
		return machine, nil
	}
	return nil, nil
}

// setStatus merges fields into an object's status.
func setStatus(ctx context.Context, c client.Client, object *unstructured.Unstructured, fields map[string]any) error {
	before := object.DeepCopy()
	for name, value := range fields {
		if err := unstructured.SetNestedField(object.Object, value, "status", name); err != nil {
			return fmt.Errorf("setting status.%s of %s %s: %w", name, object.GetKind(), object.GetName(), err)
		}
	}
	if err := c.Status().Patch(ctx, object, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("patching the status of %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}

// existing ignores "already exists" errors, because the object is from an earlier attempt.
func existing(err error) error {
	if apierrors.IsAlreadyExists(err) {
		return nil
	}
	return err
}
