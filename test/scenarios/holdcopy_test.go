package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim"
)

func TestRestore_KeepsAHoldWhoseRemovalIsUnderWay(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":true}}`)
		d.w.Pass(time.Second)
		d.request()
		d.w.Pass(time.Second)
		held := d.SM().Status.Reclaim
		require.False(t, held.Complete())
		d.w.StopController()
		d.recreate(d.SM(), d.WorkerConfig(), d.RemoteMachine(), d.Machine())
		d.w.StartController(sim.Flags{})
		d.patch(d.w.Management, d.w.Cluster(), `{"spec":{"paused":false}}`)
		d.w.Await("the Machine is gone", 10*time.Minute, func() bool { return d.Machine() == nil })
		d.staysOut()
		require.Equal(t, held.ID, d.SM().Status.Reclaim.ID)
	})
}
