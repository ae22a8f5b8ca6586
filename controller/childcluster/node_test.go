package childcluster

import (
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestNode_Silent(t *testing.T) {
	for status, want := range map[corev1.ConditionStatus]bool{corev1.ConditionTrue: false, corev1.ConditionFalse: false, corev1.ConditionUnknown: true} {
		node := &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: status}}}}
		require.Equal(t, want, NodeOf(node).Silent, status)
	}
	require.False(t, NodeOf(&corev1.Node{}).Silent, "the kubelet has not reported yet")
}

// A field that fromStripped reads and strippedNode drops would always be empty.
func TestNode_HasEveryField(t *testing.T) {
	at := metav1.NewTime(time.Unix(1, 0))
	whole := &corev1.Node{
		Name: "ws-1", UID: "uid", CreationTimestamp: at, DeletionTimestamp: &at, Labels: map[string]string{}, Annotations: map[string]string{},
	}
	for key := range nodeAnnotations() {
		whole.Annotations[key] = "true"
	}
	for key := range nodeLabels() {
		whole.Labels[key] = "true"
	}
	whole.Spec = corev1.NodeSpec{ProviderID: "id", Unschedulable: true, Taints: append(make([]corev1.Taint, 2*maxTaints),
		OutOfServiceTaint(), corev1.Taint{Key: reclaim.TaintAgentNotArmed, Effect: corev1.TaintEffectNoSchedule, TimeAdded: &at})}
	whole.Status.NodeInfo = corev1.NodeSystemInfo{MachineID: "id", KubeletVersion: "v1"}
	whole.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastTransitionTime: at, Message: "why"}}
	node := reflect.ValueOf(*NodeOf(whole))
	for i := range node.NumField() {
		name := node.Type().Field(i).Name
		require.Equal(t, name == "Silent", node.Field(i).IsZero(), name)
	}
}
