package integration

import (
	"bytes"
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// providerObjects returns the bootstrap and the infrastructure object of a ScheduledMachine.
func providerObjects(t *testing.T, sm *v1beta1.ScheduledMachine) []*unstructured.Unstructured {
	t.Helper()
	bootstrap, err := capi.Bootstrap(sm)
	require.NoError(t, err)
	infrastructure, err := capi.Infrastructure(sm)
	require.NoError(t, err)
	return []*unstructured.Unstructured{bootstrap, infrastructure}
}

// If the API server rejects the Machine, its bootstrap and infrastructure objects have no owner
// that would delete them.
func TestDeletion_DeletesObjectsWithoutMachine(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("orphans", "127.0.10.1")
	sm.Spec.MachineTemplate = &v1beta1.MachineTemplate{Labels: map[string]string{"example.org/team": "not a label's value"}}
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhaseError)
	kubectl(t, l.Management, "get -n team-a k0sworkerconfig/orphans remotemachine/orphans")
	remove(t, l, sm)
	for _, object := range providerObjects(t, sm) {
		require.True(t, apierrors.IsNotFound(l.Admin.Get(ctx, client.ObjectKeyFromObject(object), object)), object.GetKind())
	}
}

// The Machine is not replaced, and emergency removal works for it.
func TestMigration_OfMachineOfRustVersion(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("rust", "127.0.10.2", "java")
	sm.Spec.ClusterName = "old"
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhasePending) // without the Cluster, the controller creates no Machine
	machine := capi.Machine(sm)
	for _, object := range append(providerObjects(t, sm), machine) {
		object.SetAnnotations(nil)
		object.SetLabels(nil)
		object.SetOwnerReferences([]metav1.OwnerReference{*metav1.NewControllerRef(sm, v1beta1.GroupVersion.WithKind("ScheduledMachine"))})
		require.NoError(t, l.Admin.Create(ctx, object))
	}
	require.NoError(t, stubk0smotron.CreateCluster(ctx, l.Admin, client.ObjectKey{Namespace: sm.Namespace, Name: "old"}, l.Child.Kubeconfig))
	awaitPhase(t, l, sm, v1beta1.PhaseActive)
	require.Eventually(t, func() bool { // the migration is retried after conflicts with Cluster API
		return machineOf(t, l, sm.Name).GetAnnotations()[v1beta1.OwnerUIDAnnotation] != ""
	}, waitTimeout, poll)
	got := machineOf(t, l, sm.Name)
	require.Equal(t, machine.GetUID(), got.GetUID())
	require.Contains(t, got.GetAnnotations(), capi.ExcludeDrainAnnotation)
	require.True(t, capi.OwnedBy(got, sm))
	require.Nil(t, metav1.GetControllerOf(got))
	for _, object := range providerObjects(t, sm) {
		require.NoError(t, l.Admin.Get(ctx, client.ObjectKeyFromObject(object), object))
		require.Equal(t, "Machine", metav1.GetControllerOf(object).Kind, "Cluster API adopts the objects that its Machine refers to")
		require.True(t, capi.OwnedBy(object, sm))
	}
	reclaimMachine(t, l, sm, request...)
}

// Cluster API deletes the Machines of a deleted Cluster without grace period and drain.
func TestDeletedCluster_RemovesMachine(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("deleted", "127.0.10.3")
	sm.Spec.ClusterName = "deleted"
	require.NoError(t, stubk0smotron.CreateCluster(ctx, l.Admin, client.ObjectKeyFromObject(sm), l.Child.Kubeconfig))
	active(t, l, sm)
	kubectl(t, l.Management, "delete cluster deleted -n team-a"+waitFlag)
	require.Eventually(t, func() bool {
		return read(t, l, sm).Status.Message == "Cluster deleted does not exist; the Machine is created once the Cluster exists"
	}, waitTimeout, poll)
	require.Nil(t, machineOf(t, l, sm.Name))
}

func TestDrain_WaitsForBudgetUntilRuleSkipsPods(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("drained", "127.0.10.4")
	active(t, l, sm)
	patchSpec(t, l, sm, `{"schedule":{"enabled":false},"gracefulShutdownTimeout":"0s","nodeDrainTimeout":"1h"}`)
	awaitCondition(t, l, sm, v1beta1.ConditionShuttingDown, metav1.ConditionTrue, v1beta1.ReasonDraining,
		"The disruption budget app-127.0.10.4 needs 3 healthy pods and has 3 currently: default/")

	require.NoError(t, l.Admin.Create(ctx, object(t, "cluster.x-k8s.io/v1beta2", "MachineDrainRule", "skip", `spec: {drain: {behavior: Skip},
		machines: [{selector: {matchLabels: {`+v1beta1.ScheduledMachineLabel+`: drained}}}],
		pods: [{selector: {matchLabels: {app: 127.0.10.4}}, namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: default}}}]}`)))
	awaitPhase(t, l, sm, v1beta1.PhaseDisabled)
	require.Empty(t, childNode(t, l, sm.Name).UID)
}

// test/sim replaces the connection to a child cluster, with its watches and its last clean-up.
func TestChildCluster_FollowsSecretAndIsCleanedAfterLastMachine(t *testing.T) {
	l, ctx := newEnvironment(t)
	sm := testenv.ScheduledMachine("last", "127.0.2.1", "java")
	sm.Spec.ClusterName = "last"
	require.NoError(t, stubk0smotron.CreateCluster(ctx, l.Admin, client.ObjectKeyFromObject(sm), l.Child.Kubeconfig))
	active(t, l, sm)
	store := func(kubeconfig []byte) {
		secret := &corev1.Secret{Namespace: sm.Namespace, Name: "last-kubeconfig"}
		require.NoError(t, l.Admin.Patch(ctx, secret, mergePatch(fmt.Sprintf(`{"stringData":{"value":%q}}`, kubeconfig))))
	}
	store(bytes.Replace(l.Child.Kubeconfig, []byte("client-key-data:"), []byte("tokenFile:"), 1))
	awaitCondition(t, l, sm, v1beta1.ConditionChildClusterReachable, metav1.ConditionFalse, "NotConnected", "users[].user.tokenFile")
	store(l.Child.Kubeconfig)
	awaitCondition(t, l, sm, v1beta1.ConditionChildClusterReachable, metav1.ConditionTrue, "Connected")
	awaitCondition(t, l, sm, v1beta1.ConditionAgentReady, metav1.ConditionFalse, v1beta1.ReasonInstalling)

	const configMap = " -n 5spot-system configmap/reclaim-agent-last" + waitFlag
	kubectl(t, l.Child, "wait --for=create"+configMap) // the condition may precede it
	kubectl(t, l.Child, "delete"+configMap)
	kubectl(t, l.Child, "wait --for=create"+configMap)
	key := client.ObjectKey{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(sm.Name)}
	require.NoError(t, l.Admin.Delete(ctx, sm))
	require.NoError(t, l.Admin.Patch(ctx, sm.DeepCopy(), mergePatch(`{"metadata":{"finalizers":null}}`)))

	// The Machine alone keeps the connection and the agent, until its Node requests its removal.
	kubectl(t, l.Management, "wait --for=delete -n "+sm.Namespace+" scheduledmachine/last"+waitFlag)
	awaitCached(t, l, key) // the clean-up only deletes what is in the informer cache
	kubectl(t, l.Child, "--as=system:node:last --as-group=system:nodes annotate node last "+reclaim.AnnotationRequested+"=true")
	kubectl(t, l.Child, "wait --for=delete node/last"+waitFlag)
	kubectl(t, l.Management, "wait --for=delete -n "+sm.Namespace+" machine/last"+waitFlag)

	// The clean-up has one attempt of five seconds, which a busy API server may exceed. Package
	// agentconfig tests in virtual time that a clean-up within this limit is complete.
	timedOut := regexp.MustCompile(`Removing the agents from a child cluster failed.*"team-a/last".*context deadline exceeded`)
	require.Eventually(t, func() bool {
		return apierrors.IsNotFound(l.ChildAdmin.Get(ctx, key, &corev1.ConfigMap{})) || timedOut.MatchString(common.Log())
	}, waitTimeout, poll, "the clean-up has neither deleted the ConfigMap nor timed out")
}

// awaitCached waits until an agent's ConfigMap is in the controller's informer cache. It creates a
// second one without a Node, which the controller deletes. Watch events arrive in order.
func awaitCached(t *testing.T, l *testenv.Environment, key client.ObjectKey) {
	t.Helper()
	first := &corev1.ConfigMap{}
	require.NoError(t, l.ChildAdmin.Get(t.Context(), key, first))
	second := &corev1.ConfigMap{
		Namespace: key.Namespace, Name: key.Name + "-without-node",
		Labels: map[string]string{reclaim.LabelProjectedBy: first.Labels[reclaim.LabelProjectedBy]},
	}
	require.NoError(t, l.ChildAdmin.Create(t.Context(), second))
	kubectl(t, l.Child, "wait --for=delete -n "+second.Namespace+" configmap/"+second.Name+waitFlag)
}
