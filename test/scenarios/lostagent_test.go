package scenarios

import (
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestNoAgent_GuardHearsOwnerAfterAgentIsRemoved(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.w.Allow(sim.RuleOwnerFirst) // the guard is slower than the agent
		d.w.DeleteInstaller(d.Host)
		d.w.Always("the pods run", time.Minute, func() bool { return d.Containers() > 0 })
		d.Start(sim.Program)
		d.w.Await("the pods have ended", 21*time.Second, func() bool { return d.Containers() == 0 })
		d.w.Await("the Node is gone", time.Second, d.nodeGone)
		d.awaitOut(v1beta1.PhaseDisabled)
		d.awaitCondition("Reclaimed=True/EmergencyReclaim", sim.Program+" was started on the host")
		d.Close(sim.Program)
		d.w.Always("it is held out", time.Hour, func() bool { return d.Machine() == nil })
	})
}
