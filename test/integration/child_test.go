package integration

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// test/sim replaces the connection to a child cluster, with its watches and its last clean-up.
func TestChildCluster_FollowsSecretAndIsCleanedAfterLastMachine(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("last", "10.0.2.1", "java")
	sm.Spec.ClusterName = "last"
	require.NoError(t, stubk0smotron.CreateCluster(ctx, l.Admin, client.ObjectKeyFromObject(sm), l.Child.Kubeconfig))
	active(t, l, sm)
	store := func(kubeconfig []byte) {
		secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: sm.Namespace, Name: "last-kubeconfig"}}
		require.NoError(t, l.Admin.Patch(ctx, secret, mergePatch(fmt.Sprintf(`{"stringData":{"value":%q}}`, kubeconfig))))
	}
	store(bytes.Replace(l.Child.Kubeconfig, []byte("client-key-data:"), []byte("tokenFile:"), 1))
	awaitCondition(t, l, sm, v1alpha1.ConditionChildClusterReachable, metav1.ConditionFalse, "NotConnected", "users[].user.tokenFile")
	store(l.Child.Kubeconfig)
	awaitCondition(t, l, sm, v1alpha1.ConditionChildClusterReachable, metav1.ConditionTrue, "Connected")
	awaitCondition(t, l, sm, v1alpha1.ConditionAgentReady, metav1.ConditionFalse, v1alpha1.ReasonInstalling)

	const configMap = " -n 5spot-system configmap/reclaim-agent-last --timeout=2m"
	kubectl(t, l.Child, "delete"+configMap)
	kubectl(t, l.Child, "wait --for=create"+configMap)
	require.NoError(t, l.Admin.Delete(ctx, sm))
	require.NoError(t, l.Admin.Patch(ctx, sm.DeepCopy(), mergePatch(`{"metadata":{"finalizers":null}}`)))
	kubectl(t, l.Child, "wait --for=delete"+configMap)
	require.NotEmpty(t, childNode(t, l, sm.Name).UID)
}
