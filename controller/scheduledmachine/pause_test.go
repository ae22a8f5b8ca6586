package scheduledmachine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/internal/times"
)

func (d *fixture) pause(paused bool) {
	d.t.Helper()
	cluster, err := capi.GetCluster(d.t.Context(), d.management, d.stored())
	require.NoError(d.t, err)
	require.NoError(d.t, unstructured.SetNestedField(cluster.Object, paused, "spec", "paused"))
	require.NoError(d.t, d.management.Update(d.t.Context(), cluster))
}

// awaitsResume checks that the shutdown waits for the end of the pause, and that the Machine and
// its Node are unchanged.
func (d *fixture) awaitsResume() {
	d.t.Helper()
	cordoned := d.node().Spec.Unschedulable
	d.reconcileUntilStable()
	require.Nil(d.t, d.machine().GetDeletionTimestamp())
	require.Equal(d.t, cordoned, d.node().Spec.Unschedulable)
	require.Equal(d.t, v1beta1.PhaseShuttingDown, d.stored().Status.Phase)
	waiting := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionShuttingDown)
	require.Equal(d.t, v1beta1.ReasonPaused, waiting.Reason)
	require.Equal(d.t, "Cluster child is paused, so the machine is not removed. "+capi.Resume, waiting.Message)
}

func TestPause_NoMachineIsCreated(t *testing.T) {
	d := newFixture(t)
	d.pause(true)
	d.reconcileUntilStable()
	require.Nil(t, d.machine())
	require.Equal(t, v1beta1.PhasePending, d.stored().Status.Phase)
	require.Equal(t, "Cluster child is paused, so no machine is created. "+capi.Resume, d.stored().Status.Message)
	d.pause(false)
	d.reconcile()
	require.NotNil(t, d.machine())
}

func TestPause_MachineStaysAfterScheduleEnds(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.GracefulShutdownTimeout = "0s" })
	d.reconcile()
	d.join()
	d.pause(true)
	d.now = monday.Add(12 * time.Hour)
	d.awaitsResume()
	writes := len(d.writes)
	require.Equal(t, scheduleCheckInterval, d.reconcile().RequeueAfter, "only the schedule requeues it")
	require.Len(t, d.writes, writes)
	d.pause(false)
	d.reconcileUntilStable()
	require.Nil(t, d.machine())
	require.True(t, d.node().Spec.Unschedulable)
	require.Equal(t, v1beta1.PhaseInactive, d.stored().Status.Phase)
}

func TestPause_MachineStaysAfterDeletion(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	d.pause(true)
	require.NoError(t, d.management.Delete(t.Context(), d.stored()))
	d.awaitsResume()
}

// Otherwise a pause that is longer than spec.nodeDrainTimeout would end the drain, and the
// remaining pods would be killed with the host.
func TestPause_RestartsTimeouts(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.GracefulShutdownTimeout, sm.Spec.NodeDrainTimeout = "5m", "5m"
	})
	d.reconcile()
	d.join()
	d.now = monday.Add(12 * time.Hour)
	d.reconcileUntilStable()
	d.pause(true)
	d.now = d.now.Add(time.Hour)
	d.awaitsResume()
	d.pause(false)
	require.Equal(t, 5*time.Minute, d.reconcile().RequeueAfter)
	require.NotNil(t, d.machine())
	require.Equal(t, times.Micro(d.now).UTC(), d.stored().Status.Shutdown.StartedAt.UTC())
	d.now = d.now.Add(5 * time.Minute)
	d.reconcileUntilStable()
	require.Nil(t, d.machine())
}

func TestPause_TaintsAreNotChanged(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	d.pause(true)
	sm := d.stored()
	sm.Spec.NodeTaints = []v1beta1.NodeTaint{{Key: "lent", Effect: "NoSchedule"}}
	require.NoError(t, d.management.Update(t.Context(), sm))
	d.reconcileUntilStable()
	require.Empty(t, d.node().Spec.Taints)
	tainted := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionNodeTainted)
	require.Equal(t, v1beta1.ReasonPaused, tainted.Reason)
	d.pause(false)
	d.reconcileUntilStable()
	require.Len(t, d.node().Spec.Taints, 1)
}

func TestPause_JoinIsLeftToTheProvider(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.refuse(75)
	d.pause(true)
	d.reconcileUntilStable()
	require.Empty(t, d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation])
	require.Nil(t, d.machine().GetDeletionTimestamp())
	require.Contains(t, d.stored().Status.Message, "the provider may still join the host")
	d.pause(false)
	d.reconcileUntilStable()
	require.NotEmpty(t, d.remoteMachine().GetAnnotations()[v1beta1.JoinAttemptAnnotation])
}

func TestPause_ByAnnotationOfScheduledMachine(t *testing.T) {
	d := newFixture(t, func(sm *v1beta1.ScheduledMachine) {
		sm.Annotations = map[string]string{"cluster.x-k8s.io/paused": ""}
	})
	d.reconcileUntilStable()
	require.Nil(t, d.machine())
	require.Equal(t, "ScheduledMachine ws-1 is paused, so no machine is created. "+capi.Resume, d.stored().Status.Message)
	sm := d.stored()
	sm.Annotations = nil
	require.NoError(t, d.management.Update(t.Context(), sm))
	d.reconcile()
	require.NotNil(t, d.machine())
}
