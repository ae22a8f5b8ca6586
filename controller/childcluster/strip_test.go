package childcluster

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestStripNode_KeepsWhatIsReadAndCutsWhatIsTooLong(t *testing.T) {
	reason, long := strings.Repeat("ü", reclaim.MaxReasonBytes), strings.Repeat("x", 1<<20)
	node := &corev1.Node{
		Name: "ws-1", UID: "uid",
		Labels: map[string]string{reclaim.LabelAgent: "enabled", MachineNameLabel: "ws-1", "team": "a"},
		Annotations: map[string]string{
			reclaim.AnnotationRequested: "true", reclaim.AnnotationReason: reason, reclaim.AnnotationRequestedAt: "2026-04-19T21:30:00.123456789Z",
			reclaim.AnnotationAgentState: long, "x": long,
		},
		Spec: corev1.NodeSpec{ProviderID: "remote-machine://10.0.0.1:22", Taints: []corev1.Taint{{Key: "a", Value: long, Effect: "NoExecute"}}},
		Status: corev1.NodeStatus{
			Conditions:   []corev1.NodeCondition{{Type: "DiskPressure"}, {Type: corev1.NodeReady, Status: corev1.ConditionTrue, Message: long}},
			VolumesInUse: []corev1.UniqueVolumeName{"a", "b"},
		},
	}
	got := strippedNode(node)
	require.Equal(t, map[string]string{reclaim.LabelAgent: "enabled", MachineNameLabel: "ws-1"}, got.Labels)
	require.Equal(t, node.Spec.ProviderID, got.Spec.ProviderID)
	require.Equal(t, []corev1.UniqueVolumeName{"a"}, got.Status.VolumesInUse)
	require.Equal(t, []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, Message: long[:reclaim.MaxReasonBytes]}}, got.Status.Conditions)
	for _, key := range []string{reclaim.AnnotationRequested, reclaim.AnnotationReason, reclaim.AnnotationRequestedAt} {
		require.Equal(t, node.Annotations[key], got.Annotations[key])
	}
	_, err := reclaim.ParseAgentState(got.Annotations[reclaim.AnnotationAgentState])
	require.ErrorContains(t, err, "at most 4096 are read", "a state that is too long must not become a valid one")
	require.Less(t, got.Size(), 8<<10)
}

func TestStripSecret_KeepsOnlyKubeconfigs(t *testing.T) {
	kubeconfig := secretFor("child", []byte("config"))
	kubeconfig.Data["other"] = []byte("x")
	got, err := StripSecret(kubeconfig)
	require.NoError(t, err)
	require.Equal(t, map[string][]byte{SecretKey: []byte("config")}, got.(*corev1.Secret).Data)
	ca := secretFor("child", []byte("key"))
	ca.Name = "child-ca"
	got, err = StripSecret(ca)
	require.NoError(t, err)
	require.Empty(t, got.(*corev1.Secret).Data)
}

func TestObstacle_IsAConditionThatKeepsPodsAway(t *testing.T) {
	for kind, want := range map[corev1.NodeConditionType]string{
		corev1.NodeDiskPressure: v1beta1.ReasonDiskPressure, corev1.NodeMemoryPressure: v1beta1.ReasonMemoryPressure,
		corev1.NodePIDPressure: v1beta1.ReasonPIDPressure, corev1.NodeNetworkUnavailable: v1beta1.ReasonNetworkUnavailable, "EtcdIsVoter": "",
	} {
		node := &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{
			{Type: kind, Status: corev1.ConditionTrue, Message: strings.Repeat("x", 1<<20)}, {Type: corev1.NodeReady, Status: corev1.ConditionTrue},
		}}}
		require.Equal(t, want, NodeOf(strippedNode(node)).Obstacle())
		require.True(t, NodeOf(node).Ready)
		require.Less(t, strippedNode(node).Size(), 1<<10)
		node.Status.Conditions[0].Status = corev1.ConditionFalse
		require.Empty(t, NodeOf(node).Obstacle())
	}
}

func TestObstacle_IgnoresTheCordonOfAnEmergencyRemoval(t *testing.T) {
	node := &corev1.Node{Spec: corev1.NodeSpec{Unschedulable: true}}
	require.Equal(t, v1beta1.ReasonNodeCordoned, NodeOf(node).Obstacle())
	node.Annotations = map[string]string{reclaim.AnnotationRequested: "true"}
	require.Empty(t, NodeOf(node).Obstacle())
}
