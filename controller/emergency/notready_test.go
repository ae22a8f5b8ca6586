package emergency

import (
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// runStaticPod adds a Ready pod that a removal does not delete.
func (f *fixture) runStaticPod() (ready func() bool) {
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "ws-1"},
		Namespace: "default", Name: "static", Annotations: map[string]string{corev1.MirrorPodAnnotationKey: "hash"},
	}
	require.NoError(f.t, f.child.Create(f.t.Context(), pod))
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	require.NoError(f.t, f.child.Status().Update(f.t.Context(), pod))
	return func() bool {
		require.NoError(f.t, f.child.Get(f.t.Context(), client.ObjectKeyFromObject(pod), pod))
		return pod.Status.Conditions[0].Status == corev1.ConditionTrue
	}
}

func TestNotReady_YieldsToTheDeletesOfOtherMachines(t *testing.T) {
	f := newFixture(t, withFinalizer)
	r, ready := f.reconciler(), f.runStaticPod()
	f.reconcile(r)
	r.deleting.Add(1)
	f.reconcile(r)
	require.True(t, ready())
	r.deleting.Add(-1)
	f.reconcile(r)
	require.False(t, ready())
}

func TestNotReady_WaitsForTheDeletionOfTheMachine(t *testing.T) {
	f := newFixture(t, (*fixture).ownCleanUp, func(f *fixture) { f.podFinalizers = []string{"example.org/keep"} })
	r, ready := f.reconciler(), f.runStaticPod()
	f.reconcile(r)
	f.reconcile(r)
	require.False(t, exists(t, f.child, f.node))
	require.True(t, exists(t, f.management, f.machine))
	require.True(t, ready())
	require.NoError(t, f.reconcileUntilStable(r))
	require.False(t, ready())
}

func TestNotReady_IsSetAfterARestart(t *testing.T) {
	f := newFixture(t, withFinalizer)
	ready := f.runStaticPod()
	f.reconcile(f.reconciler())
	require.True(t, ready())
	f.reconcile(f.reconciler())
	require.False(t, ready())
}

func TestNotReady_IsSetForASecondNode(t *testing.T) {
	f := newFixture(t, withFinalizer)
	r := f.reconciler()
	f.reconcile(r)
	f.reconcile(r)
	second := &corev1.Node{Name: "ws-1", UID: "n-2"}
	require.NoError(t, f.child.Create(t.Context(), second))
	ready := f.runStaticPod()
	f.reconcile(r)
	require.False(t, exists(t, f.child, second))
	require.False(t, ready())
}

func TestNotReady_WaitsForALostConnection(t *testing.T) {
	f := newFixture(t, withFinalizer)
	r, ready := f.reconciler(), f.runStaticPod()
	f.reconcile(r)
	r.Children = childcluster.NewFake().Cache
	f.reconcile(r)
	require.True(t, ready())
	r.Children = f.children.Cache
	f.reconcile(r)
	require.False(t, ready())
}
