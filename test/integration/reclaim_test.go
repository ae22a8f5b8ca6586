package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestReclaim_RemovesMachine(t *testing.T) {
	l, _ := newEnvironment(t)
	prometheus := startPrometheus(t, common.metrics)
	sm := testenv.ScheduledMachine("ws-1", "10.0.0.1", "java")
	sm.Spec.AfterReclaim = v1alpha1.DisableSchedule
	sm.Spec.NodeTaints = []v1alpha1.NodeTaint{{Key: "lent", Effect: corev1.TaintEffectNoSchedule}}
	create(t, l, sm)
	kubectl(t, l.Management, "wait sm/ws-1 -n team-a --for=condition=Ready --timeout=2m")
	require.Equal(t, v1alpha1.PhaseActive, read(t, l, sm).Status.Phase)
	require.Contains(t, kubectl(t, l.Management, "get cluster-api -n team-a -o name"), "scheduledmachine.5spot.finos.org/ws-1")
	require.Subset(t, childNode(t, l, sm.Name).Spec.Taints, []corev1.Taint{
		{Key: "lent", Effect: corev1.TaintEffectNoSchedule},
		{Key: corev1.TaintNodeNotReady, Effect: corev1.TaintEffectNoSchedule}, // of the admission plugin
	})

	require.ErrorContains(t, annotate(t, l, "ws-9", sm.Name, request...), "Forbidden")
	reclaimMachine(t, l, sm, request...)
	require.False(t, read(t, l, sm).Spec.IsEnabled())
	require.Empty(t, podsOf(t, l, sm.Name))
	require.Nil(t, machineOf(t, l, sm.Name))
	removals, err := l.Child.PodRemovals("app-10.0.0.1-")
	require.NoError(t, err)
	require.GreaterOrEqual(t, removals.Deletes["5spot-controller"], podsPerHost)
	require.Zero(t, removals.Evictions)

	t.Run("metrics and logs", requireMetrics)
	t.Run("every query of the dashboard returns values", func(t *testing.T) { requireDashboardValues(t, prometheus) })
}

// reclaimMachine stores a request, and waits until the machine is removed with one event.
func reclaimMachine(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine, annotations ...string) *v1alpha1.ReclaimStatus {
	t.Helper()
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, annotations...))
	awaitPhase(t, l, sm, v1alpha1.PhaseDisabled)
	require.Empty(t, childNode(t, l, sm.Name).UID)
	require.Equal(t, 1, eventsOf(t, l, sm)["EmergencyReclaim"])
	return read(t, l, sm).Status.Reclaim
}

// The API server would reject a record with the zero time, and an event with a long note.
func TestReclaim_WithInvalidTimeAndReason(t *testing.T) {
	l, _ := newEnvironment(t)
	sm := testenv.ScheduledMachine("ws-2", "10.0.0.2", "java")
	active(t, l, sm)
	record := reclaimMachine(t, l, sm, request[0], reclaim.AnnotationRequestedAt+"=0001-01-01T00:00:00Z",
		reclaim.AnnotationReason+"=\x1b[2Jprocess-match: %s%n\n\u202e"+strings.Repeat("<script>", 5000))
	require.True(t, record.RequestedAt.Equal(&record.ObservedAt))
	require.Contains(t, record.Reason, "process-match: %s%n")
	require.Regexp(t, `^\PC{1,256}$`, record.Reason)
}
