package stubk0smotron

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// CreateCluster registers a child cluster with Cluster API. It creates the kubeconfig Secret, a
// control plane and an infrastructure that are ready, and the Cluster. The kubeconfig must contain
// the credential of an administrator inline.
func CreateCluster(ctx context.Context, c client.Client, key types.NamespacedName, kubeconfig []byte) error {
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return err
	}
	server, err := url.Parse(config.Host)
	if err != nil {
		return err
	}
	port, _ := strconv.ParseInt(cmp.Or(server.Port(), "443"), 10, 32) // url.Parse has checked it
	infrastructure := named(key, infrastructureGroup, "RemoteCluster")
	infrastructure.Object["spec"] = map[string]any{"controlPlaneEndpoint": map[string]any{"host": server.Hostname(), "port": port}}
	controlPlane := named(key, controlPlaneGroup, "K0smotronControlPlane")
	// The real k0smotron must not start pods for it.
	controlPlane.SetAnnotations(map[string]string{"cluster.x-k8s.io/paused": ""})
	controlPlane.Object["spec"] = map[string]any{}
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
