package emergency

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

func TestKillSwitch_WaitsForHostThatIsOff(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.sm.Spec.KillSwitch = true
		f.node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	})
	up := false
	r := f.reconciler()
	r.Hosts = hostprobe.Hosts{Live: f.management, Probe: func(context.Context, string) bool { return up }}
	require.Equal(t, 30*time.Second, f.reconcile(r).RequeueAfter)
	require.Zero(t, f.pods())
	node := &corev1.Node{}
	require.NoError(t, f.child.Get(t.Context(), client.ObjectKeyFromObject(f.node), node))
	require.True(t, childcluster.NodeOf(node).OutOfService)
	require.True(t, node.Spec.Unschedulable)
	require.True(t, exists(t, f.management, f.machine))
	require.True(t, meta.IsStatusConditionTrue(f.stored().Status.Conditions, v1beta1.ConditionHostAway))
	writes := len(f.writes)
	f.reconcile(r)
	require.Len(t, f.writes, writes, "no writes while the host is off")

	off := f.stored()
	off.Spec.KillSwitch = false
	require.NoError(t, f.management.Update(t.Context(), off))
	f.reconcile(r)
	require.Nil(t, f.stored().Status.Termination, "spec.killSwitch is false again")
	require.NoError(t, f.child.Get(t.Context(), client.ObjectKeyFromObject(f.node), node))
	require.False(t, childcluster.NodeOf(node).OutOfService)
	require.False(t, node.Spec.Unschedulable)
	off = f.stored()
	off.Spec.KillSwitch = true
	require.NoError(t, f.management.Update(t.Context(), off))

	up = true
	require.NoError(t, f.reconcileUntilStable(r))
	sm := f.removed()
	require.Nil(t, meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionHostAway))
}

// The owner requested the removal while no controller ran, and has switched the host off since.
func TestReclaim_OldRequestWaitsForHost(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.node.Annotations[reclaim.AnnotationRequestedAt] = f.now.Add(-10 * time.Hour).Format(time.RFC3339)
		f.node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionUnknown}}
	})
	r := f.reconciler()
	up := false
	r.Hosts = hostprobe.Hosts{Live: f.management, Probe: func(context.Context, string) bool { return up }}
	f.reconcile(r)
	require.Zero(t, f.pods())
	require.True(t, exists(t, f.management, f.machine), "without the Machine, k0s would stay on the host")
	require.True(t, f.stored().HoldIsCopied(), "a restore during the wait would lose the hold")
	require.True(t, meta.IsStatusConditionTrue(f.stored().Status.Conditions, v1beta1.ConditionHostAway))

	up = true
	require.NoError(t, f.reconcileUntilStable(r))
	f.removed()
	require.True(t, f.stored().Status.Reclaim.Holds())
}

// A probe would delay the removal by up to a second, or by 30 s if the host is too busy to answer.
func TestReclaim_DoesNotProbeHostThatIsUp(t *testing.T) {
	for name, tt := range map[string]struct {
		age   time.Duration
		ready corev1.ConditionStatus
	}{
		"new request after the host has slept": {0, corev1.ConditionUnknown},
		"old request, and the kubelet reports": {time.Hour, corev1.ConditionTrue},
		"the host's clock is two minutes fast": {-2 * time.Minute, corev1.ConditionFalse},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, func(f *fixture) {
				f.node.Annotations[reclaim.AnnotationRequestedAt] = f.now.Add(-tt.age).Format(time.RFC3339)
				f.node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: tt.ready}}
			})
			r := f.reconciler()
			r.Hosts = hostprobe.Hosts{Live: f.management, Probe: func(context.Context, string) bool { t.Error("probed"); return false }}
			require.NoError(t, f.reconcileUntilStable(r))
			f.removed()
		})
	}
}

// The owner switches the host off during the clean-up, and the controller restarts.
func TestReclaim_DoesNotWaitForHostOfDeletedMachine(t *testing.T) {
	f := newFixture(t, func(f *fixture) {
		f.machine.SetFinalizers([]string{"machine.cluster.x-k8s.io"})
		f.infrastructure.SetFinalizers([]string{"infrastructure.cluster.x-k8s.io/remote-machine"})
	})
	r := f.reconciler()
	f.reconcile(r)
	f.now = f.now.Add(2 * time.Minute)
	r = f.reconciler()
	r.Hosts = hostprobe.Hosts{Live: f.management, Probe: func(context.Context, string) bool { t.Error("probed"); return false }}
	for range 5 {
		f.reconcile(r)
	}
}
