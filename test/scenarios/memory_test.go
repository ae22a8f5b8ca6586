package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

// exceedReserve returns when the guard has ended the pods and stored its request.
func (d hostFixture) exceedReserve() {
	d.t.Helper()
	d.ExceedReserve()
	d.w.Pass(time.Second)
	require.Zero(d.t, d.Containers())
}

func TestMemory_IsAReclaimWithTheReasonOfTheGuard(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.exceedReserve()
		require.True(t, d.nodeGone())
		d.awaitOut(v1beta1.PhaseDisabled)

		const held = "Reclaimed because the host was short of memory (" + sim.MemoryReason + "). Rejoins on Monday at 19:30 UTC"
		require.Equal(t, held, d.SM().Status.Message)
		require.Equal(t, held, d.Condition(v1beta1.ConditionReclaimed).Message)
		require.Equal(t, sim.MemoryReason, d.SM().Status.Reclaim.Reason)
		d.requireEvents(1, v1beta1.ReasonEmergencyReclaim)
		require.Contains(t, d.Events()[v1beta1.ReasonEmergencyReclaim][0], sim.MemoryReason)

		d.w.Always("it is held out", 29*time.Minute, func() bool { return d.Machine() == nil })
		d.AwaitLent(5 * time.Minute)
	})
}

// The kubelet is dead, so it never reports that the volumes are unmounted.
func TestMemory_RemovesANodeWithVolumes(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.runJobPod("writer", claimedDisk)
		d.exceedReserve()
		d.w.Await("the Node is gone", 20*time.Second, d.nodeGone)
		d.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
	})
}

// withSuspendedRequest runs a scenario in which the guard has requested a reclaim during a suspension.
func withSuspendedRequest(t *testing.T, scenario func(*testing.T, hostFixture)) {
	withOptions(t, sim.Options{Flags: sim.Flags{SuspendEject: true}}, func(t *testing.T, d hostFixture) {
		d.add("").AwaitLent(5 * time.Minute)
		d.exceedReserve()
		d.awaitCondition("Reclaimed=False/ReclaimSuspended", sim.MemoryReason)
		scenario(t, d)
	})
}

func TestMemory_RequestWaitsDuringASuspension(t *testing.T) {
	withSuspendedRequest(t, func(t *testing.T, d hostFixture) {
		d.w.Always("the request waits", 14*time.Minute, func() bool {
			return !d.nodeGone() && childcluster.NodeOf(d.Node()).Requested && d.SM().Status.Reclaim == nil
		})
		d.w.StartController(sim.Flags{})
		d.awaitOut(v1beta1.PhaseDisabled)
		require.Equal(t, sim.MemoryReason, d.SM().Status.Reclaim.Reason)
		d.staysOut()
	})
}

func TestMemory_NodeWithoutKubeletIsReplacedDuringALongSuspension(t *testing.T) {
	withSuspendedRequest(t, func(t *testing.T, d hostFixture) {
		d.w.Await("the Node is gone", 20*time.Minute, d.nodeGone)
		d.AwaitLent(20 * time.Minute)
		require.Nil(t, d.SM().Status.Reclaim)
	})
}

func TestMemory_WithoutAListLeadsToAReplacementWithBackoff(t *testing.T) {
	withLent(t, specNoAgent, func(t *testing.T, d hostFixture) {
		var pauses []time.Duration
		for range 4 {
			d.exceedReserve()
			d.awaitCondition("Reclaimed=False/ReclaimIgnored", sim.MemoryReason)
			pauses = append(pauses, d.w.Await("pods run again", 2*time.Hour, func() bool { return d.Containers() > 0 }))
			require.Nil(t, d.SM().Status.Reclaim)
		}
		require.Greater(t, pauses[0], 15*time.Minute)
		require.IsIncreasing(t, pauses)
		require.Greater(t, pauses[3], time.Hour)
	})
}
