package integration

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestInstallation_GetsPodsIfPriorityClassesAreLimited(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{
		AdmissionConfig: filepath.Join(controlplane.Root(), "test/integration/testdata/limited-priority-classes.yaml"),
	})
	kubectl(t, cp, "apply --server-side -k deploy/controller")
	admin, err := client.New(cp.Config, client.Options{})
	require.NoError(t, err)
	var deployment appsv1.Deployment
	require.NoError(t, admin.Get(t.Context(), client.ObjectKey{Namespace: "5spot-system", Name: "5spot-controller"}, &deployment))
	createPod := func(namespace string) error {
		pod := &corev1.Pod{Namespace: namespace, Name: "controller", Spec: *deployment.Spec.Template.Spec.DeepCopy()}
		return admin.Create(t.Context(), pod, client.DryRunAll)
	}

	eventually(t, func(c *assert.CollectT) { // the API server creates the namespace and the class after its start
		require.ErrorContains(c, createPod("default"), "insufficient quota to match these scopes")
	})
	var quotas corev1.ResourceQuotaList
	require.NoError(t, admin.List(t.Context(), &quotas))
	require.Len(t, quotas.Items, 1)
	require.Empty(t, quotas.Items[0].Spec.Hard, "the quota must not limit anything")
	eventually(t, func(c *assert.CollectT) { require.NoError(c, createPod(deployment.Namespace)) })
}
