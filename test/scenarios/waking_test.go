package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// The schedule is always open, so its next opening cannot end the refusal.
func TestFleet_RefusalDoesNotEndWakingForGood(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Start(sim.Program)
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(time.Hour)
		d.PowerOff()
		d.w.Await("the host is woken", 72*time.Hour, d.On)
	})
}

func TestFleet_HeldHostIsNotWokenByItsSecondScheduledMachine(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1", sim.WakeOnLAN, func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.Hold })
		second := sim.NewScheduledMachine("ws-1-weekend", sim.Address("ws-1"))
		second.Spec.WakeOnLAN = h.SM().Spec.WakeOnLAN
		require.NoError(t, w.Management.Create(t.Context(), second))
		h.Start(sim.Program)
		h.AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		h.PowerOff()
		w.Pass(time.Hour)
		require.Empty(t, h.Packets())
	})
}

func TestFleet_HostIsWokenAlsoIfItsNodeWasDeleted(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Lent("ws-1", sim.WakeOnLAN)
		h.PowerOff()
		w.Pass(2 * time.Minute)
		require.NoError(t, w.Child.Delete(t.Context(), h.Node()))
		w.Pass(6 * time.Hour)
		require.NotEmpty(t, h.Packets(), h.SM().Status.Message)
	})
}
