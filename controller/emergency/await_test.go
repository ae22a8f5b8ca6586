package emergency

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/drain"
)

func withVolume(f *fixture) { f.node.Status.VolumesInUse = []corev1.UniqueVolumeName{"disk"} }

func withSlowPods(f *fixture) { f.podFinalizers = []string{"example.org/job"} }

func withOldKubelet(f *fixture) { f.node.Status.NodeInfo.KubeletVersion = "v1.34.1+k0s" }

func withDeletionHook(f *fixture) {
	annotations := f.machine.GetAnnotations()
	annotations["pre-terminate.delete.hook.machine.cluster.x-k8s.io/backup"] = ""
	f.machine.SetAnnotations(annotations)
}

// A StatefulSet would start a second writer.
func TestReclaim_DoesNotForcePodsWhileVolumesAreInUse(t *testing.T) {
	f := newFixture(t, withVolume, withSlowPods)
	r := f.reconciler()
	f.reconcile(r)
	f.now = f.now.Add(forceDelay + time.Second)
	f.reconcile(r)
	pod := &corev1.Pod{}
	require.NoError(t, f.child.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "app-0"}, pod))
	require.EqualValues(t, drain.ShortGrace, *pod.DeletionGracePeriodSeconds)
}

func TestReclaim_DoesNotWaitForTheFastClockOfAnotherReplica(t *testing.T) {
	f := newFixture(t, withVolume)
	f.reconcile(f.reconciler())
	f.now = f.now.Add(-time.Hour)
	f.reconcile(f.reconciler())
	require.False(t, exists(t, f.child, f.node))
}

func TestKillSwitch_LetsAHostThatIsBackUnmountItsVolumes(t *testing.T) {
	f := newFixture(t, killSwitchWithHostOff, withVolume)
	f.reconcile(f.withHostOff(f.reconciler()))
	f.now = f.now.Add(time.Hour)
	r := f.reconciler()
	f.reconcile(r)
	require.True(t, exists(t, f.child, f.node))
	f.now = f.now.Add(reclaim.VolumeTimeout)
	f.reconcile(r)
	require.False(t, exists(t, f.child, f.node))
}

func TestReclaim_KeepsTheNodeOfAnOldKubeletWhileTheClusterIsPaused(t *testing.T) {
	for _, paused := range []bool{false, true} {
		f := newFixture(t, withSlowPods, withOldKubelet, func(f *fixture) {
			require.NoError(t, unstructured.SetNestedField(f.cluster.Object, paused, "spec", "paused"))
		})
		f.reconcile(f.reconciler())
		require.Equal(t, paused, exists(t, f.child, f.node))
	}
}

// The hook delays the host's clean-up, so only the kubelet can kill the pods now.
func TestReclaim_KeepsTheNodeOfAnOldKubeletIfTheMachineHasADeletionHook(t *testing.T) {
	f := newFixture(t, withSlowPods, withOldKubelet, withDeletionHook)
	r := f.reconciler()
	f.reconcile(r)
	require.True(t, exists(t, f.child, f.node))
	f.now = f.now.Add(r.PodKillWait + time.Second)
	f.reconcile(r)
	require.False(t, exists(t, f.child, f.node))
}

func TestRemoval_WithOwnCleanUpSkipsTheKubeletOnlyIfTheAgentTellsTheGuard(t *testing.T) {
	reporting := func(state string) func(*fixture) {
		return func(f *fixture) { f.node.Annotations[reclaim.AnnotationAgentState] = state }
	}
	for name, tt := range map[string]struct {
		change func(*fixture)
		waits  bool
	}{
		"the agent's request": {func(*fixture) {}, false},
		"the shell tool":      {reporting(`{"state":"armed","version":"reclaim-on-match.sh"}`), true},
		"no agent":            {reporting(""), true},
		"a silent agent": {func(f *fixture) {
			f.node.Spec.Taints = []corev1.Taint{{Key: reclaim.TaintAgentNotArmed, Effect: corev1.TaintEffectNoSchedule}}
		}, true},
		"the kill switch": {func(f *fixture) { f.sm.Spec.KillSwitch = true }, true},
		"a deletion hook": {withDeletionHook, true},
		"an earlier guard": {func(f *fixture) {
			unstructured.RemoveNestedField(f.machine.Object, "metadata", "annotations", v1beta1.GuardTakesDeletionsAnnotation)
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, withSlowPods, withOldKubelet, (*fixture).ownCleanUp, reporting(`{"state":"requested"}`), tt.change)
			f.reconcile(f.reconciler())
			require.Equal(t, tt.waits, exists(t, f.child, f.node))
			require.Equal(t, tt.waits, exists(t, f.management, f.machine))
		})
	}
}
