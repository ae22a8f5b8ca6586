package drain

import (
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func inPhase(phase corev1.PodPhase) podEdit {
	return func(pod *corev1.Pod) { pod.Status.Phase = phase }
}

func mirrored(pod *corev1.Pod) {
	ownedBy("Node", true)(pod)
	pod.Annotations = map[string]string{corev1.MirrorPodAnnotationKey: "hash"}
}

func TestDeleteDeadPods_LeavesSomePodsToKubernetes(t *testing.T) {
	for name, tt := range map[string]struct {
		edit  podEdit
		stays bool
	}{
		"of a ReplicaSet":      {ownedBy("ReplicaSet", true), false},
		"of a DaemonSet":       {ownedBy("DaemonSet", true), false},
		"a mirror pod":         {mirrored, false},
		"skipped by the drain": {labelled(podLabel, "skip"), false},
		"pending":              {inPhase(corev1.PodPending), false},
		"with a hostPath":      {mounting(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{}}), false},
		"succeeded":            {inPhase(corev1.PodSucceeded), true},
		"failed":               {inPhase(corev1.PodFailed), true},
		"with a claim":         {mounting(corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}), true},
		"of another Node":      {func(pod *corev1.Pod) { pod.Spec.NodeName = "ws-2" }, true},
	} {
		t.Run(name, func(t *testing.T) {
			pod := replacement("app", inPhase(corev1.PodRunning), tt.edit)
			api := interceptor.NewClient(apiserver.With(pod), interceptor.Funcs{
				SubResourcePatch: func(context.Context, client.Client, string, client.Object, client.Patch, ...client.SubResourcePatchOption) error {
					t.Error("a pod without a Job costs a request for its condition")
					return nil
				},
			})
			require.NoError(t, DeleteDeadPods(t.Context(), connect(t, api), "ws-1"))
			require.Equal(t, tt.stays, podExists(t, api, pod))
		})
	}
}

func TestDeleteDeadPods_KeepsThePodsOfANodeThatHasJustRegistered(t *testing.T) {
	pod := replacement("app")
	api := interceptor.NewClient(apiserver.With(pod), interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			require.NoError(t, c.Create(ctx, &corev1.Node{Name: "ws-1"}))
			return c.List(ctx, list, opts...)
		},
	})
	require.NoError(t, DeleteDeadPods(t.Context(), connect(t, api), "ws-1"))
	require.True(t, podExists(t, api, pod))
}

func TestDeleteDeadPods_KeepsThePodsOfANodeThatCannotBeRead(t *testing.T) {
	pod, forbidden := replacement("app"), errors.New("forbidden")
	stored := apiserver.With(pod)
	api := interceptor.NewClient(stored, interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			return forbidden
		},
	})
	require.ErrorIs(t, DeleteDeadPods(t.Context(), connect(t, api), "ws-1"), forbidden)
	require.True(t, podExists(t, stored, pod))
}

// A Job with a podFailurePolicy replaces a pod when it has failed, and ignores the failure only with
// the condition.
func TestDeleteDeadPods_FailsAJobsPodWithItsEarlierReason(t *testing.T) {
	disrupted := func(status corev1.ConditionStatus, reason Disruption) []corev1.PodCondition {
		return []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: status, Reason: string(reason)}}
	}
	for name, tt := range map[string]struct {
		before []corev1.PodCondition
		want   Disruption
	}{
		"left by the drain":    {disrupted(corev1.ConditionTrue, ScheduleEnded), ScheduleEnded},
		"evicted":              {disrupted(corev1.ConditionTrue, "EvictionByEvictionAPI"), "EvictionByEvictionAPI"},
		"an outdated eviction": {disrupted(corev1.ConditionFalse, ""), NotLent},
		"no condition":         {nil, NotLent},
	} {
		t.Run(name, func(t *testing.T) {
			pod := replacement("job", ownedBy("Job", true), inPhase(corev1.PodRunning))
			pod.Finalizers, pod.Status.Conditions = []string{"batch.kubernetes.io/job-tracking"}, tt.before
			api := apiserver.With(pod)
			require.NoError(t, DeleteDeadPods(t.Context(), connect(t, api), "ws-1"))
			require.NoError(t, api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
			require.NotNil(t, pod.DeletionTimestamp)
			require.Equal(t, corev1.PodFailed, pod.Status.Phase)
			require.Len(t, pod.Status.Conditions, 1)
			require.Equal(t, corev1.ConditionTrue, pod.Status.Conditions[0].Status)
			require.EqualValues(t, tt.want, pod.Status.Conditions[0].Reason)
		})
	}
}
