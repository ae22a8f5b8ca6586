package scenarios

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// openAtNight is a schedule that opens when the world begins.
func openAtNight(sm *v1beta1.ScheduledMachine) {
	sm.Spec.Schedule = v1beta1.Schedule{DaysOfWeek: []string{"mon-sun"}, HoursOfDay: []string{"19-6"}, Timezone: "UTC", Enabled: new(true)}
}

func TestWake_HostThatIsOffJoins(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h, other := w.Host("ws-1"), w.Host("ws-2")
		h.PowerOff()
		other.PowerOff()
		w.Add("ws-1", sim.WakeOnLAN)
		w.Add("ws-2")
		h.AwaitLent(3 * time.Minute)
		w.Pass(2 * time.Hour)
		require.Len(t, h.Packets(), 3)
		require.Nil(t, h.SM().Status.Wake)
		require.False(t, other.On())
	})
}

func TestWake_PausesLongerEachTimeTheOwnerSwitchesOff(t *testing.T) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		h := w.Lent("ws-1", sim.WakeOnLAN)
		for _, pause := range []time.Duration{10 * time.Minute, 20 * time.Minute, 40 * time.Minute} {
			h.PowerOff()
			w.Always("the host stays off", pause, func() bool { return !h.On() })
			w.Await("the host is woken", 12*time.Minute, h.On)
			w.Pass(2 * time.Minute)
			h.AwaitLent(5 * time.Minute)
		}
	})
}

func TestWake_HostThatStaysOffGetsFewerPacketsAndACondition(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Host("ws-1")
		h.Break(sim.NoWakeOnLAN)
		h.PowerOff()
		w.Add("ws-1", sim.WakeOnLAN, openAtNight)
		w.Pass(5 * time.Minute)
		require.Empty(t, h.Condition(v1beta1.ConditionWakeFailed).Status)
		w.KillLeader()
		w.Pass(4 * time.Hour)
		var minutes []int
		for attempt := range slices.Chunk(h.Packets(), 3) {
			minutes = append(minutes, int(attempt[0].Sub(sim.Monday()).Round(time.Minute).Minutes()))
		}
		require.Equal(t, []int{0, 2, 6, 14, 30, 62}, minutes)

		w.Pass(10 * time.Hour)
		require.Contains(t, h.Condition(v1beta1.ConditionWakeFailed).Message, h.SM().Spec.WakeOnLAN.MACAddress, "in the morning")
		require.Less(t, slices.MaxFunc(h.Packets(), time.Time.Compare).Sub(sim.Monday()), 12*time.Hour)
		h.Repair(sim.NoWakeOnLAN)
		h.AwaitLent(11 * time.Hour)
		require.Empty(t, h.Condition(v1beta1.ConditionWakeFailed).Status)
	})
}

func TestWake_LeavesAHostOffThatIsNotDue(t *testing.T) {
	for name, keepOut := range map[string]func(*sim.Host){
		"held out": func(h *sim.Host) { h.Start(sim.Program) },
		"disabled": func(h *sim.Host) {
			h.PowerOff()
			h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Enabled = new(false) })
		},
		"kill switch": func(h *sim.Host) {
			h.PowerOff()
			h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillSwitch = true })
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Lent("ws-1", sim.WakeOnLAN)
				keepOut(h)
				w.Pass(time.Minute)
				h.PowerOff()
				w.Pass(3 * time.Hour)
				require.Empty(t, h.Packets())
			})
		})
	}
}

func TestWake_OwnerWhoWorksLateAndSwitchesOffIsWoken(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Start(sim.Program)
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(time.Hour)
		d.PowerOff()
		d.AwaitLent(15 * time.Minute)
		d.PowerOff()
		d.w.Await("the refusal before the join does not count", 30*time.Minute, d.On)
	})
}

func TestWake_ClosingAndOpeningKeepsARefusal(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.SuspendAfter = 20 * time.Minute
		d.Start(sim.Program)
		d.Lock()
		d.Sleep()
		d.w.Add(d.Name, sim.WakeOnLAN)
		for range 5 {
			d.w.Pass(time.Hour)
			d.spec(specClosed)
			d.w.Pass(time.Hour)
			d.spec(specOpen)
		}
		require.Len(t, d.Packets(), 3)
		d.w.Await("the host is woken", 3*time.Hour, d.On)
	})
}

func TestWake_KeepEndsWakingUntilTheHostHasJoined(t *testing.T) {
	withRefusals(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.KeepFile)
		d.w.Add(d.Name, sim.WakeOnLAN, openAtNight)
		d.awaitCondition("WakeSuspended=True/KeptByOwner", "kubectl fivespot return ws-1 -n team-a")
		d.PowerOff()
		d.w.KillLeader()
		d.w.Pass(49 * time.Hour)
		require.Empty(t, d.Packets())

		d.Repair(sim.KeepFile)
		d.PowerOn()
		d.AwaitLent(20 * time.Minute)
		d.awaitCondition("WakeSuspended=/", "")
		d.PowerOff()
		d.w.Await("the host is woken", 12*time.Minute, d.On)
	})
}

func TestWake_ReturnResumesWakingOnce(t *testing.T) {
	withRefusals(t, func(t *testing.T, d hostFixture) {
		resume := func() {
			d.annotate(d.SM(), v1beta1.ReleaseAnnotation, fmt.Sprintf("%q", d.SM().Status.WakeSuspension()))
		}
		d.Break(sim.KeepFile)
		d.w.Add(d.Name, sim.WakeOnLAN, openAtNight)
		d.awaitCondition("WakeSuspended=True/KeptByOwner", "")
		d.PowerOff()
		d.w.Pass(10 * time.Minute)
		suspension := d.Condition(v1beta1.ConditionWakeSuspended).Message
		require.Equal(t, suspension, d.SM().Status.Message)

		resume()
		d.w.Await("the host is woken", 12*time.Minute, d.On)
		d.w.Pass(2 * time.Hour)
		require.Nil(t, d.Node(), "the file still exists")
		d.PowerOff()
		d.w.Always("the release does not end the next suspension", 11*time.Hour, func() bool { return !d.On() })

		d.PowerOn() // in the morning
		d.Repair(sim.KeepFile)
		d.AwaitPhase(v1beta1.PhaseInactive, 5*time.Minute)
		require.Regexp(t, "^Out of schedule.*"+regexp.QuoteMeta(suspension), d.SM().Status.Message)
		resume()
		d.awaitCondition("WakeSuspended=/", "")
		d.PowerOff()
		d.AwaitLent(12 * time.Hour)
	})
}

func TestWake_HostsDoNotFallAsleepInTheJoinQueue(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		hosts := make([]*sim.Host, 60)
		for i := range hosts {
			h := w.Host(fmt.Sprint("ws-", i))
			h.SetUpTime, h.SuspendAfter, h.Capacity = 2*time.Minute, 15*time.Minute, 1
			h.PowerOff()
			hosts[i] = w.Add(h.Name, sim.WakeOnLAN)
		}
		w.Pass(40 * time.Minute) // the joins alone take 32
		for _, h := range hosts {
			require.True(t, h.On() && h.Armed(), h.Name)
			require.Len(t, h.Packets(), 3, h.Name)
		}
	})
}

func TestWake_HostThatGoesOffBeforeItRegistersIsWoken(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Break(sim.NoRegistration)
		d.w.Add(d.Name, sim.WakeOnLAN)
		d.w.Pass(2 * time.Minute)
		d.PowerOff()
		d.Repair(sim.NoRegistration)
		d.AwaitLent(20 * time.Minute)
	})
}

func TestWake_HoldOfAnotherObjectWithTheSameCardLastsUntilItEnds(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Lent(d.Name, sim.WakeOnLAN, func(sm *v1beta1.ScheduledMachine) { sm.Spec.ReturnAfter = "2h" })
		d.reclaim()
		d.spec(specClosed)
		d.PowerOff()
		card := *d.SM().Spec.WakeOnLAN
		card.MACAddress = strings.ToUpper(strings.ReplaceAll(card.MACAddress, ":", "-"))
		d.w.Add("its-other-name", func(sm *v1beta1.ScheduledMachine) { sm.Spec.WakeOnLAN = &card }).PowerOff()
		d.w.Pass(110 * time.Minute)
		require.Empty(t, d.Packets())
		d.w.Await("the host is woken", 15*time.Minute, d.On)
	})
}

func TestWake_HostThatRefusesIsLeftAsleepUntilTheNextOpening(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Host("ws-1")
		h.SuspendAfter = 20 * time.Minute
		h.Start(sim.Program)
		h.Lock()
		h.Sleep()
		w.Add("ws-1", sim.WakeOnLAN, openAtNight)
		w.Pass(23 * time.Hour)
		require.Len(t, h.Packets(), 3)
		require.False(t, h.On())
		w.Pass(12 * time.Hour)
		require.Len(t, h.Packets(), 6)
	})
}
