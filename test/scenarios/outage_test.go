package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/sim"
)

// fleet is the hosts of one cluster.
type fleet []*sim.Host

// withFleet runs a scenario with hosts whose ScheduledMachines were just created.
func withFleet(t *testing.T, size int, scenario func(*testing.T, *sim.World, fleet)) {
	t.Parallel()
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		enforceRole(t, w)
		hosts := make(fleet, size)
		for i := range hosts {
			hosts[i] = w.Add(fmt.Sprintf("ws-%02d", i))
		}
		scenario(t, w, hosts)
	})
}

func (f fleet) each(act func(*sim.Host)) {
	for _, h := range f {
		act(h)
	}
}

func (f fleet) breakAll(defect sim.Defect)  { f.each(func(h *sim.Host) { h.Break(defect) }) }
func (f fleet) repairAll(defect sim.Defect) { f.each(func(h *sim.Host) { h.Repair(defect) }) }

func (f fleet) count(holds func(*sim.Host) bool) int {
	return len(slices.DeleteFunc(slices.Clone(f), func(h *sim.Host) bool { return !holds(h) }))
}

func (f fleet) takePods() bool {
	return f.count(func(h *sim.Host) bool { return h.Schedulable() && h.Armed() && h.Containers() > 0 }) == len(f)
}

func (f fleet) awaitLent(w *sim.World) {
	w.Await("all hosts run pods", 10*time.Minute, f.takePods)
	w.Pass(5 * time.Minute)
}

func wasReplaced(h *sim.Host) bool { return len(h.Events()[v1beta1.ReasonMachineReplaced]) > 0 }

func inOutage(h *sim.Host) bool { return metrics.MachineOf(&h.SM().Status).Outage }

func TestOutage_ReplacesNoMachineAndReleasesNoPods(t *testing.T) {
	for _, defect := range []sim.Defect{sim.NoAPI, sim.NoNetwork, sim.NotReady} {
		t.Run(string(defect), func(t *testing.T) {
			withFleet(t, 10, func(t *testing.T, w *sim.World, hosts fleet) {
				hosts.awaitLent(w)
				untouched := func() bool {
					return hosts.count(func(h *sim.Host) bool { return h.Node() == nil || h.Node().Spec.Unschedulable }) == 0
				}
				hosts[:8].breakAll(defect)
				w.Always("no Node is cordoned", 25*time.Minute, untouched)
				require.Equal(t, 8, hosts.count(inOutage))
				hosts[:7].repairAll(defect)
				w.Always("the last one gets time to recover", 9*time.Minute, untouched)
				hosts.repairAll(defect)
				hosts.awaitLent(w)
				require.Zero(t, hosts.count(wasReplaced))
				require.Empty(t, hosts[7].Condition(v1beta1.ConditionSharedOutage))
			})
		})
	}
}

func TestOutage_OfAgentsEndsThePodsAndReplacesOneMachineAtATime(t *testing.T) {
	withFleet(t, 10, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		hosts[:8].breakAll(sim.AgentDead)
		w.Pass(25 * time.Minute)
		require.Equal(t, 2, hosts.count(func(h *sim.Host) bool { return h.Containers() > 0 }))
		require.Equal(t, 8, hosts.count(inOutage))
		require.Equal(t, 1, hosts.count(wasReplaced))
		hosts.repairAll(sim.AgentDead)
		hosts.awaitLent(w)
		require.Equal(t, 1, hosts.count(wasReplaced))
		require.Zero(t, hosts.count(inOutage))
	})
}

func TestOutage_ReclaimsAndSchedulesGoOn(t *testing.T) {
	withFleet(t, 7, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		hosts.breakAll(sim.NotReady)
		w.Pass(20 * time.Minute)
		require.Equal(t, 7, hosts.count(inOutage))
		hosts[0].Start(sim.Program)
		hosts[0].AwaitPhase(v1beta1.PhaseDisabled, time.Minute)
		hosts[1].Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.DaysOfWeek = []string{"sun"} })
		hosts[1].AwaitPhase(v1beta1.PhaseInactive, 11*time.Minute)
	})
}

func TestOutage_HostThatStaysBrokenIsReplacedAfterwards(t *testing.T) {
	withFleet(t, 5, func(_ *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		hosts.breakAll(sim.NoAPI)
		w.Pass(20 * time.Minute)
		hosts[1:].repairAll(sim.NoAPI)
		w.Await("it is replaced", 21*time.Minute, func() bool { return wasReplaced(hosts[0]) })
	})
}

// Only new Machines help against a new CA. One trial shows that.
func TestOutage_TrialEndsItIfANewMachineHelps(t *testing.T) {
	withFleet(t, 10, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		hosts.each((*sim.Host).RevokeCredential)
		w.Always("no machine is replaced", 30*time.Minute, func() bool { return hosts.count(wasReplaced) == 0 })
		w.Await("one machine works again", 10*time.Minute, func() bool {
			return hosts.count(func(h *sim.Host) bool { return fleet{h}.takePods() }) == 1
		})
		require.Equal(t, 1, hosts.count(wasReplaced))
		w.Await("all hosts run pods", 15*time.Minute, hosts.takePods)
	})
}

func TestOutage_FleetRunsPodsSoonAfterADay(t *testing.T) {
	for _, defect := range []sim.Defect{sim.NoAgentImage, sim.NoRegistration} {
		t.Run(string(defect), func(t *testing.T) {
			withFleet(t, 5, func(t *testing.T, w *sim.World, hosts fleet) {
				hosts.breakAll(defect)
				w.Pass(24 * time.Hour)
				require.Zero(t, hosts.count(func(h *sim.Host) bool { return h.Joins() > 1+24*4/len(hosts) }), "one turn every 15 minutes")
				hosts.repairAll(defect)
				w.Await("all hosts run pods", 30*time.Minute, hosts.takePods)
			})
		})
	}
}

func TestOutage_BrokenAgentReleaseStopsAtMaxUnavailable(t *testing.T) {
	withFleet(t, 10, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		undo := w.RollOutBrokenAgent(hosts, 2)
		w.Always("the others take pods", 2*time.Hour, hosts[2:].takePods)
		require.Equal(t, v1beta1.ReasonAgentRollout, hosts[0].Condition(v1beta1.ConditionSharedOutage).Reason)
		require.Zero(t, hosts[0].Containers(), "nothing on that host can see the owner's programs")
		undo()
		hosts.awaitLent(w)
	})
}

func TestOutage_IsNotOneBrokenHostNorHostsThatSleepOneByOne(t *testing.T) {
	withFleet(t, 8, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		for _, h := range hosts[2:] {
			h.Sleep()
			w.Await("its pods are released", 12*time.Minute, func() bool { return len(h.Pods()) == 0 })
		}
		hosts[0].Break(sim.NoAPI)
		w.Await("it is replaced", 16*time.Minute, func() bool { return wasReplaced(hosts[0]) })
		require.Zero(t, hosts.count(inOutage))
	})
}

func TestBackoff_EndsWhenAnotherMachineWorks(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.add("").Break(sim.NoAgentImage)
		d.w.Pass(24 * time.Hour)
		joins := d.Joins()
		d.w.Lent("ws-2")
		d.w.Await("it tries again", 6*time.Minute, func() bool { return d.Joins() > joins })
		d.w.Pass(time.Hour)
		d.w.Lent("ws-3")
		d.w.Always("its own defect keeps it waiting", time.Hour, func() bool { return d.Joins() == joins+1 })
	})
}

func TestBackoff_EndsAfterARegistryOutage(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.add("").Break(sim.NoAgentImage)
		d.w.Pass(24 * time.Hour)
		d.Repair(sim.NoAgentImage)
		d.w.Lent("ws-2") // shows that the image can be pulled again
		d.w.Await("it runs pods again", 10*time.Minute, func() bool { return d.Containers() > 0 })
	})
}

func TestBackoff_CountsAttemptsNotCalendarTime(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		fails := func(times int) {
			d.Break(sim.NoAgentImage)
			d.w.Await("it is replaced", time.Hour, func() bool { return len(d.Events()[v1beta1.ReasonMachineReplaced]) == times && d.Machine() == nil })
			d.Repair(sim.NoAgentImage)
		}
		d.add("")
		fails(1)
		d.PowerOff()
		d.w.Pass(24 * time.Hour)
		d.PowerOn()
		fails(2)
		d.w.Await("it runs pods again", 15*time.Minute, func() bool { return d.Containers() > 0 })
	})
}

func TestSlowPull_IsAwaitedForAnHour(t *testing.T) {
	each(t, map[time.Duration]bool{11 * time.Minute: false, 55 * time.Minute: false, 2 * time.Hour: true}, func(t *testing.T, d hostFixture, pull time.Duration, replaced bool) {
		d.add("").PullTime = pull
		d.w.Pass(65 * time.Minute)
		require.Equal(t, replaced, wasReplaced(d.Host))
		require.Equal(t, !replaced, d.Containers() > 0)
	})
}
