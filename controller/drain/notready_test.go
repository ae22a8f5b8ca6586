package drain

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

func serving(pod *corev1.Pod) {
	pod.Status.Phase = corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}, {Type: corev1.PodScheduled, Status: corev1.ConditionTrue}}
}

func markDeletedNode(t *testing.T, api client.Client) error {
	return MarkNotReady(t.Context(), connect(t, api), &childcluster.Node{Name: "ws-1", UID: "deleted"}, Reclaimed)
}

func isMarked(t *testing.T, api client.Client, pod *corev1.Pod) bool {
	t.Helper()
	require.NoError(t, api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod))
	require.Len(t, pod.Status.Conditions, 2)
	ready := pod.Status.Conditions[0]
	return ready.Status == corev1.ConditionFalse && ready.Reason == string(Reclaimed)
}

func TestMarkNotReady_WritesOnlyPodsThatGetRequests(t *testing.T) {
	for name, tt := range map[string]struct {
		edit   podEdit
		marked bool
	}{
		"of a DaemonSet":  {ownedBy("DaemonSet", true), true},
		"a mirror pod":    {mirrored, true},
		"with a claim":    {mounting(corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{}}), true},
		"not Ready":       {func(pod *corev1.Pod) { pod.Status.Conditions[0].Status = corev1.ConditionFalse }, false},
		"terminating":     {func(pod *corev1.Pod) { pod.DeletionTimestamp, pod.Finalizers = new(metav1.Now()), []string{"a/b"} }, false},
		"of another Node": {func(pod *corev1.Pod) { pod.Spec.NodeName = "ws-2" }, false},
	} {
		t.Run(name, func(t *testing.T) {
			pod := replacement("app", serving, tt.edit)
			api := apiserver.With(pod)
			require.NoError(t, markDeletedNode(t, api))
			require.Equal(t, tt.marked, isMarked(t, api, pod))
		})
	}
}

func TestMarkNotReady_MarksThePodsOfANodeThatAFinalizerKeeps(t *testing.T) {
	pod := replacement("app", serving)
	api := apiserver.With(pod, &corev1.Node{Name: "ws-1", UID: "deleted"})
	require.NoError(t, markDeletedNode(t, api))
	require.True(t, isMarked(t, api, pod))
}

func TestMarkNotReady_SparesWhatTakesOverANameDuringTheList(t *testing.T) {
	for name, change := range map[string]func(context.Context, client.Client) error{
		"a new Node": func(ctx context.Context, c client.Client) error {
			return c.Create(ctx, &corev1.Node{Name: "ws-1"})
		},
		"a new pod": func(ctx context.Context, c client.Client) error {
			next := replacement("app")
			next.UID = ""
			err := errors.Join(c.Delete(ctx, replacement("app"), client.GracePeriodSeconds(NoGrace)), c.Create(ctx, next))
			serving(next)
			return errors.Join(err, c.Status().Update(ctx, next))
		},
	} {
		t.Run(name, func(t *testing.T) {
			pod := replacement("app", serving)
			api := interceptor.NewClient(apiserver.With(pod), interceptor.Funcs{
				List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
					return errors.Join(c.List(ctx, list, opts...), change(ctx, c))
				},
			})
			require.NoError(t, markDeletedNode(t, api))
			require.False(t, isMarked(t, api, pod))
		})
	}
}

func TestMarkNotReady_GivesUpOnAPatchThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := interceptor.NewClient(apiserver.With(replacement("app", serving)), interceptor.Funcs{
			SubResourcePatch: func(ctx context.Context, _ client.Client, _ string, _ client.Object, _ client.Patch, _ ...client.SubResourcePatchOption) error {
				<-ctx.Done()
				return ctx.Err()
			},
		})
		began := time.Now()
		require.ErrorIs(t, markDeletedNode(t, api), context.DeadlineExceeded)
		require.Equal(t, 3*time.Second, time.Since(began))
	})
}
