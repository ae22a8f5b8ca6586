package integration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestReclaim_RemovesMachine(t *testing.T) {
	l, _ := newEnvironment(t)
	prometheus := startPrometheus(t, common.metrics)
	sm := testenv.ScheduledMachine("ws-1", "127.0.0.1", "java")
	sm.Spec.AfterReclaim = v1beta1.DisableSchedule
	sm.Spec.NodeTaints = []v1beta1.NodeTaint{{Key: "lent", Effect: corev1.TaintEffectNoSchedule}}
	create(t, l, sm)
	kubectl(t, l.Management, "wait sm/ws-1 -n team-a --for=condition=Ready"+waitFlag)
	require.Equal(t, v1beta1.PhaseActive, read(t, l, sm).Status.Phase)
	require.Contains(t, kubectl(t, l.Management, "get cluster-api -n team-a -o name"), "scheduledmachine.5spot.finos.org/ws-1")
	require.Subset(t, childNode(t, l, sm.Name).Spec.Taints, []corev1.Taint{
		{Key: "lent", Effect: corev1.TaintEffectNoSchedule},
		{Key: corev1.TaintNodeNotReady, Effect: corev1.TaintEffectNoSchedule}, // of the admission plugin
	})

	require.ErrorContains(t, annotate(t, l, "ws-9", sm.Name, request...), "forbidden")
	reclaimMachine(t, l, sm, request...)
	require.Empty(t, podsOf(t, l, sm.Name))
	eventually(t, func(c *assert.CollectT) { // the API server logs a request after its answer
		removals, err := l.Child.PodRemovals("app-127.0.0.1-")
		require.NoError(c, err)
		require.GreaterOrEqual(c, removals.Deletes["5spot-controller"], podsPerHost)
		require.Zero(c, removals.Evictions)
	})
	eventually(t, func(c *assert.CollectT) {
		require.Regexp(c, `(?s)Active.*EmergencyReclaim`, kubectl(t, l.Management, "events -n team-a --for scheduledmachine/ws-1"))
	})

	t.Run("metrics and logs", requireMetrics)
	t.Run("every query of the dashboard returns values", func(t *testing.T) { requireDashboardValues(t, prometheus) })
}

// reclaimMachine stores a request, and waits until the machine is removed with one event.
func reclaimMachine(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine, annotations ...string) *v1beta1.ReclaimStatus {
	t.Helper()
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, annotations...))
	return awaitRemoved(t, l, sm)
}

// awaitRemoved waits until a reclaim is complete, and returns its record.
func awaitRemoved(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) *v1beta1.ReclaimStatus {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		sm = read(t, l, sm)
		require.True(c, sm.Status.Phase == v1beta1.PhaseDisabled && sm.Status.Reclaim.Complete(), "%s: %+v", sm.Name, sm.Status)
	})
	require.Equal(t, sm.Spec.AfterReclaim != v1beta1.DisableSchedule, sm.Spec.IsEnabled())
	require.Nil(t, machineOf(t, l, sm.Name))
	require.Empty(t, childNode(t, l, sm.Name).UID)
	for _, pod := range podsOf(t, l, sm.Name) {
		require.NotNil(t, pod.DeletionTimestamp, pod.Name)
	}
	require.Equal(t, 1, reclaimEvents(t, l, sm))
	return sm.Status.Reclaim
}
