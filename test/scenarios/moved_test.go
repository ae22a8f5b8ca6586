package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// k0smotron does not report a RemoteMachine with a providerID as provisioned again.
func TestRestore_LentMachineIsReadyAgain(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.w.StopController()
		d.recreate(d.SM(), d.WorkerConfig(), d.RemoteMachine(), d.Machine())
		d.w.StartController(sim.Flags{})
		d.await("the machine is Ready", func() bool { return d.Condition(v1beta1.ConditionReady).Status == "True" })
		d.w.Always("it keeps its pods", 2*time.Hour, func() bool { return d.Containers() == d.Capacity })
		require.NotContains(t, d.RemoteMachine().Object, "status")
		require.Equal(t, v1beta1.PhaseActive, d.Phase())
		d.requireEvents(1, v1beta1.ReasonMachineAdopted)
		d.reclaim()
	})
}
