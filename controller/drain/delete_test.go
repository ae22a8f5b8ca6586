package drain

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// connect returns a connection to an in-memory child cluster.
func connect(t *testing.T, api client.Client) *childcluster.Connection {
	t.Helper()
	children, key := childcluster.NewFake(), childcluster.ClusterKey{Namespace: "team-a", Name: "child"}
	children.Connect(key, api, api)
	connection, err := children.Get(key)
	require.NoError(t, err)
	return connection
}

// podExists reports whether a pod is stored and is not terminating.
func podExists(t *testing.T, api client.Client, pod *corev1.Pod) bool {
	t.Helper()
	stored := &corev1.Pod{}
	err := api.Get(t.Context(), client.ObjectKeyFromObject(pod), stored)
	require.NoError(t, client.IgnoreNotFound(err))
	return err == nil && stored.DeletionTimestamp == nil
}

// A StatefulSet gives the replacement of a pod the same name.
func TestDeletePods_SparesAReplacementOnAnotherNode(t *testing.T) {
	listed := []metav1.PartialObjectMetadata{item("db-0"), item("db-1")}
	listed[0].UID, listed[1].UID = "unchanged", "replaced"
	replacement := &corev1.Pod{ObjectMeta: listed[1].ObjectMeta, Spec: corev1.PodSpec{NodeName: "ws-2"}}
	replacement.UID = "replacement"
	api := apiserver.With(&corev1.Pod{ObjectMeta: listed[0].ObjectMeta, Spec: corev1.PodSpec{NodeName: "ws-1"}}, replacement)

	require.NoError(t, DeletePods(t.Context(), connect(t, api), listed, NoGrace, Reclaimed))
	var pods corev1.PodList
	require.NoError(t, api.List(t.Context(), &pods))
	require.Len(t, pods.Items, 1)
	require.Equal(t, replacement.UID, pods.Items[0].UID)
	require.Nil(t, pods.Items[0].DeletionTimestamp)
}

func TestDeletePods_ReplacesTheReasonOfAnEarlierEviction(t *testing.T) {
	pod := replacement("job", ownedBy("Job", true), inPhase(corev1.PodRunning))
	pod.UID, pod.Finalizers = "job", []string{"batch.kubernetes.io/job-tracking"}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Reason: "EvictionByEvictionAPI"}}
	api := apiserver.With(pod)

	require.NoError(t, DeletePods(t.Context(), connect(t, api), []metav1.PartialObjectMetadata{{ObjectMeta: pod.ObjectMeta}}, NoGrace, Reclaimed))
	require.NoError(t, api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
	require.EqualValues(t, Reclaimed, pod.Status.Conditions[0].Reason)
}
