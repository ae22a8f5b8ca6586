package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

func (d hostFixture) isTainted() bool { return childcluster.NodeOf(d.Node()).NotArmed }

func TestRenewal_IsJudgedByTheAgentsOwnInterval(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").AwaitLent(5 * time.Minute)
		writes, last := 0, d.Node().ResourceVersion
		d.w.Always("the Node takes pods", time.Hour, func() bool {
			if now := d.Node().ResourceVersion; now != last {
				writes, last = writes+1, now
			}
			return d.Schedulable()
		})
		require.Equal(t, 12, writes)
		d.Break(sim.AgentDead)
		d.w.Await("the Node is tainted", 370*time.Second, d.isTainted)
	})
}

func TestRenewal_IsAwaitedAfterAnOutageOfTheController(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add("").await("the agent has its configuration", func() bool { return d.AgentConfig() != nil })
		d.w.Pass(3 * time.Second)
		d.w.StopController()
		d.await("the agent is armed", d.Armed)
		d.w.Pass(time.Hour + time.Second) // it has just renewed its state
		require.True(t, d.isTainted())
		d.w.StartController(sim.Flags{})
		d.AwaitLent(6 * time.Minute)
		require.Equal(t, 1, d.Joins())
	})
}
