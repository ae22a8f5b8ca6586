package stubk0smotron

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// CreateCluster registers a child cluster with Cluster API. It creates the kubeconfig Secret, a
// control plane and an infrastructure that are ready, and the Cluster. The kubeconfig must contain
// the credential of an administrator inline.
func CreateCluster(ctx context.Context, c client.Client, key types.NamespacedName, kubeconfig []byte) error {
	infrastructure := named(key, infrastructureGroup, "RemoteCluster")
	// The endpoint only has to be set: all clients use the kubeconfig.
	infrastructure.Object["spec"] = map[string]any{"controlPlaneEndpoint": map[string]any{"host": "127.0.0.1", "port": int64(1)}}
	controlPlane := named(key, controlPlaneGroup, "K0smotronControlPlane")
	cluster := named(key, clusterGroup, "Cluster")
	cluster.Object["spec"] = map[string]any{"infrastructureRef": referenceTo(infrastructure), "controlPlaneRef": referenceTo(controlPlane)}
	return errors.Join(
		c.Create(ctx, capiSecret(key.Namespace, key.Name+"-kubeconfig", key.Name, kubeconfig)),
		c.Create(ctx, infrastructure),
		c.Status().Patch(ctx, infrastructure, mergePatch(`{"status":{"ready":true,"initialization":{"provisioned":true}}}`)),
		c.Create(ctx, controlPlane),
		// Unless it is external, Cluster API looks for control plane Machines. Without any it skips
		// the drain and the deletion of the Node.
		c.Status().Patch(ctx, controlPlane, mergePatch(
			`{"status":{"ready":true,"initialized":true,"initialization":{"controlPlaneInitialized":true},"externalManagedControlPlane":true}}`)),
		c.Create(ctx, cluster))
}

func named(key types.NamespacedName, group, kind string) *unstructured.Unstructured {
	object := newObject(group, kind)
	object.SetNamespace(key.Namespace)
	object.SetName(key.Name)
	return object
}

func referenceTo(object *unstructured.Unstructured) map[string]any {
	return map[string]any{
		"apiGroup": object.GroupVersionKind().Group,
		"kind":     object.GetKind(),
		"name":     object.GetName(),
	}
}
