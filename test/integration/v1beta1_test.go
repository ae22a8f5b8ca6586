package integration

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The management cluster only serves v1beta1 of Cluster API. A Cluster API of that version cannot
// run with this control plane, so the test sets the status of its objects.
func TestClusterAPI_V1Beta1Only(t *testing.T) {
	assets := controlplane.Require(t)
	t.Parallel()
	crds := t.TempDir()
	onlyV1Beta1(t, filepath.Join(assets, "capi-crds", "cluster.x-k8s.io_machines.yaml"), crds)
	onlyV1Beta1(t, filepath.Join(assets, "capi-crds", "cluster.x-k8s.io_clusters.yaml"), crds)
	management := controlplane.ForTest(t, controlplane.Options{
		CRDs: []string{crds, stubk0smotron.CRDDirectory(), filepath.Join(controlplane.Root(), "deploy", "crds")},
	})
	admin, err := client.NewWithWatch(management.Config, client.Options{Scheme: shared.Admin.Scheme()})
	require.NoError(t, err)
	l := &testenv.Environment{Management: management, Child: shared.Child, Admin: admin, ChildAdmin: shared.ChildAdmin}
	require.NoError(t, l.Admin.Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: testenv.Namespace}}))
	require.NoError(t, l.Admin.Create(t.Context(), &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: testenv.Namespace, Name: testenv.Cluster + "-kubeconfig"},
		Type:       childcluster.SecretType, Data: map[string][]byte{childcluster.SecretKey: l.Child.Kubeconfig},
	}))
	cluster := capi.EmptyCluster(capi.V1Beta1)
	cluster.SetNamespace(testenv.Namespace)
	cluster.SetName(testenv.Cluster)
	require.NoError(t, l.Admin.Create(t.Context(), cluster))
	startController(t, management.Kubeconfig)

	sm := testenv.ScheduledMachine("old-1", "10.0.0.59", "java")
	create(t, l, sm)
	key := types.NamespacedName{Namespace: testenv.Namespace, Name: "old-1"}
	var made *unstructured.Unstructured
	require.Eventually(t, func() bool {
		made, err = capi.GetMachine(context.Background(), l.Admin, capi.V1Beta1, key)
		return err == nil && made != nil
	}, waitTimeout, poll, "no Machine")
	require.Equal(t, map[string]any{
		"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "RemoteMachine", "name": "old-1", "namespace": testenv.Namespace,
	}, made.Object["spec"].(map[string]any)["infrastructureRef"])
	awaitCondition(t, l, sm, v1alpha1.ConditionMachineReady, metav1.ConditionFalse, v1alpha1.ReasonWaitingForBootstrap)

	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: sm.Name}}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	require.NoError(t, l.ChildAdmin.Create(t.Context(), node))
	require.NoError(t, l.Admin.Patch(t.Context(), made, mergePatch(`{"spec":{"bootstrap":{"dataSecretName":"x"}}}`)))
	require.NoError(t, l.Admin.Status().Patch(t.Context(), made, mergePatch(fmt.Sprintf(
		`{"status":{"bootstrapReady":true,"infrastructureReady":true,"nodeRef":{"apiVersion":"v1","kind":"Node","name":"old-1","uid":%q}}}`, node.UID))))
	awaitCondition(t, l, sm, v1alpha1.ConditionReady, metav1.ConditionTrue, v1alpha1.ReasonNodeReady)
	require.Equal(t, "cluster.x-k8s.io/v1beta1", read(t, l, sm).Status.MachineRef.APIVersion)

	require.True(t, reclaimMachine(t, l, sm, request...).Complete())
	gone, err := capi.GetMachine(t.Context(), l.Admin, capi.V1Beta1, key)
	require.NoError(t, err)
	require.Nil(t, gone)
}

// onlyV1Beta1 copies a CRD of Cluster API without its other versions.
func onlyV1Beta1(t *testing.T, file, to string) {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	crd := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal(data, &crd.Object))
	versions, _, err := unstructured.NestedSlice(crd.Object, "spec", "versions")
	require.NoError(t, err)
	var kept []any
	for _, v := range versions {
		if version := v.(map[string]any); version["name"] == string(capi.V1Beta1) {
			version["served"], version["storage"] = true, true
			kept = append(kept, version)
		}
	}
	require.Len(t, kept, 1)
	require.NoError(t, unstructured.SetNestedSlice(crd.Object, kept, "spec", "versions"))
	data, err = yaml.Marshal(crd.Object)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(to, filepath.Base(file)), data, 0o600))
}
