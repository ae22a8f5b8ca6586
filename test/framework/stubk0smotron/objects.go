package stubk0smotron

import (
	"context"
	"fmt"
	"path/filepath"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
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

// readOwned reads an object and returns its Machine. It returns nil if the object does not exist,
// or Cluster API has not set the owner yet.
func (s *stub) readOwned(ctx context.Context, key client.ObjectKey, object client.Object) (*unstructured.Unstructured, error) {
	if err := s.Get(ctx, key, object); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	if owner := metav1.GetControllerOf(object); owner == nil || owner.Kind != "Machine" {
		return nil, nil
	}
	machine := newMachine()
	return machine, s.Get(ctx, key, machine)
}

// mergePatch formats a JSON merge patch.
func mergePatch(format string, args ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, args...))
}

// capiSecret returns a Secret in the format of Cluster API.
func capiSecret(namespace, name, cluster string, value []byte) *corev1.Secret {
	return &corev1.Secret{
		Namespace: namespace, Name: name, Labels: map[string]string{clusterNameLabel: cluster},
		Type: "cluster.x-k8s.io/secret",
		Data: map[string][]byte{"value": value},
	}
}
