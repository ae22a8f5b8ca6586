package scheduledmachine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/internal/times"
)

// A typing error in the time zone, which the API server cannot check, while the machine is held out
// after a reclaim.
func TestHold_ReportsInvalidSchedule(t *testing.T) {
	d := newFixture(t, reclaimed(monday, new(monday.Add(12*time.Hour))), func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.Schedule.Timezone = "Europe/Zurihc"
	})
	d.reconcile()
	require.Equal(t, v1beta1.PhaseError, d.stored().Status.Phase)
	require.Contains(t, d.stored().Status.Message, "Europe/Zurihc")
}

// An administrator has cordoned the Node, and its host is off when the schedule closes. When the
// schedule opens, the child cluster is not connected, for example because the controller restarts.
func TestCancelShutdown_WaitsForConnection(t *testing.T) {
	for _, cordoned := range []bool{false, true} {
		d := newFixture(t)
		d.reconcile()
		d.join()
		node := d.node()
		node.Spec.Unschedulable = cordoned
		require.NoError(t, d.child.Update(t.Context(), node))
		d.power(false)
		d.now = monday.Add(12 * time.Hour)
		d.reconcileUntilStable()
		require.True(t, childcluster.NodeOf(d.node()).OutOfService)
		children := childcluster.Fake{Cache: d.reconciler.Children}
		children.Disconnect(childcluster.Key(d.stored()))
		d.now = monday.Add(24 * time.Hour)
		d.reconcileUntilStable()
		children.Connect(childcluster.Key(d.stored()), d.child, d.child)
		d.power(true)
		d.reconcileUntilStable()
		require.Equal(t, v1beta1.PhaseActive, d.stored().Status.Phase)
		require.False(t, childcluster.NodeOf(d.node()).OutOfService, "cordoned by an administrator: %t", cordoned)
	}
}

// Package emergency stores this record if the kill switch is cancelled without a connection.
func TestCancelShutdown_ReturnsNodeOfCancelledKillSwitch(t *testing.T) {
	d := newFixture(t)
	d.reconcile()
	d.join()
	d.power(false)
	connection, err := d.reconciler.Children.Get(childcluster.Key(d.stored()))
	require.NoError(t, err)
	require.NoError(t, drain.TakeOutOfService(t.Context(), connection, childcluster.NodeOf(d.node()), false))
	sm := d.stored()
	sm.Status.Shutdown = &v1beta1.ShutdownStatus{MachineUID: d.machine().GetUID(), StartedAt: times.Micro(d.now), CordonedNodeUID: d.node().UID}
	require.NoError(t, d.management.Status().Update(t.Context(), sm))
	children := childcluster.Fake{Cache: d.reconciler.Children}
	children.Disconnect(childcluster.Key(d.stored()))
	d.reconcileUntilStable()
	children.Connect(childcluster.Key(d.stored()), d.child, d.child)
	d.power(true)
	d.reconcileUntilStable()
	require.False(t, childcluster.NodeOf(d.node()).OutOfService)
	require.False(t, d.node().Spec.Unschedulable)
}
