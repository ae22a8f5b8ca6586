package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestReclaim_MachineLeavesAndComesBack(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1", func(sm *v1beta1.ScheduledMachine) { sm.Spec.ReturnAfter = "1h" })

		h.Start(sim.Program)
		w.Await("the Node is gone", 100*time.Millisecond, func() bool { return h.Node() == nil })
		w.Await("no container runs", time.Second, func() bool { return h.Containers() == 0 })
		h.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		w.Await("the host is clean", time.Minute, h.Clean)
		require.Len(t, h.Events()[v1beta1.ReasonEmergencyReclaim], 1)

		w.Always("the owner keeps the host", 3*time.Hour, h.Clean)
		h.Close(sim.Program)
		h.AwaitLent(10 * time.Minute)
	})
}
