package check

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestSystemPods_NodeThatIsBackOnlyExcusesASlowStart(t *testing.T) {
	now := time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		waiting  string
		backFor  time.Duration
		reported bool
	}{
		"starts on a Node that is just back":  {"ContainerCreating", time.Minute, false},
		"has not started long after that":     {"ContainerCreating", startLimit, true},
		"crashes on a Node that is just back": {crashLoop, time.Minute, true},
	} {
		pod := corev1.Pod{Namespace: metav1.NamespaceSystem, Name: "kube-router-1", CreationTimestamp: metav1.NewTime(now.Add(-time.Hour))}
		pod.Spec.Containers = []corev1.Container{{Name: "kube-router"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{
			{Name: "kube-router", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: tt.waiting}}},
		}
		found := cluster{child: "lab"}.systemPods(node{since: now.Add(-tt.backFor)}, []corev1.Pod{pod}, now)
		require.Equal(t, tt.reported, len(found) > 0, name)
	}
}
