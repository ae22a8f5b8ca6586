package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// runShort ends the loan for memory, and returns the length of the hold in whole minutes.
func (d hostFixture) runShort() time.Duration {
	d.t.Helper()
	d.ExceedReserve()
	d.awaitOut(v1beta1.PhaseDisabled)
	held := d.SM().Status.Reclaim
	return held.ReturnsAt.Sub(held.ObservedAt.Time).Round(time.Minute)
}

func TestMemoryHold_TextsHaveTheWholeReasonAndBlameNoOwner(t *testing.T) {
	const reason = "memory: 212 MiB were available, and pods held 2268 MiB"
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.annotateNode(reclaim.AnnotationReason, reason)
		require.Equal(t, reason, d.reclaim().Reason)

		const held = "Reclaimed because the host was short of memory (" + reason + "). Rejoins on Monday at 19:30 UTC"
		require.Equal(t, held, d.SM().Status.Message)
		require.Equal(t, held, d.Condition(v1beta1.ConditionReclaimed).Message)
		d.requireEvents(1, v1beta1.ReasonEmergencyReclaim, string(v1beta1.PhaseEmergencyRemove))
		require.Contains(t, d.Events()[v1beta1.ReasonEmergencyReclaim][0], "("+reason+")")
		require.Contains(t, d.Events()[string(v1beta1.PhaseEmergencyRemove)][0], "because the host is short of memory ("+reason+")")

		d.w.Always("it is held out", 29*time.Minute, func() bool { return d.Machine() == nil })
		d.AwaitLent(5 * time.Minute)
		require.NotRegexp(t, `its owner|owner needs|desk|program|was started`, fmt.Sprint(d.Events()))
	})
}

// The job ends the loan of each desk, and has finished when the desks return.
func TestMemoryHold_FleetIsLentAgainWithinAnHourAfterANightlyJob(t *testing.T) {
	withFleet(t, 20, func(t *testing.T, w *sim.World, hosts fleet) {
		hosts.awaitLent(w)
		job := time.Now()
		hosts.each((*sim.Host).ExceedReserve)
		w.Pass(29 * time.Minute)
		require.Equal(t, len(hosts), hosts.count((*sim.Host).Clean))
		w.Await("all hosts run pods", time.Until(job.Add(time.Hour)), hosts.takePods)
	})
}

// The pods fill their share, and end each loan, sooner or later after the join.
func TestMemoryHold_TooSmallAReserveCostsAtMostFiveJoinsInANight(t *testing.T) {
	each(t, map[time.Duration]int{time.Minute: 5, 30 * time.Minute: 5, 2 * time.Hour: 4},
		func(t *testing.T, d hostFixture, loan time.Duration, joins int) {
			morning := time.Now().Add(14 * time.Hour)
			d.add(`"memoryReserve":"1Gi"`)
			for hold := 30 * time.Minute; time.Now().Before(morning); hold *= 2 {
				d.AwaitLent(5 * time.Minute)
				d.w.Pass(loan)
				require.Equal(t, hold, d.runShort())
				d.w.Pass(min(hold, time.Until(morning)))
			}
			require.Equal(t, joins, d.Joins())
		})
}

func TestMemoryHold_GrowsFromAReturnAfterOfZero(t *testing.T) {
	withLent(t, `"returnAfter":"0s"`, func(t *testing.T, d hostFixture) {
		d.ExceedReserve()
		d.await("the Node is gone", d.nodeGone)
		d.AwaitLent(5 * time.Minute)
		for _, hold := range []time.Duration{10 * time.Minute, 20 * time.Minute, 40 * time.Minute} {
			d.w.Pass(2 * time.Hour)
			require.Equal(t, hold, d.runShort())
			d.AwaitLent(hold + 5*time.Minute)
		}
	})
}

func TestMemoryHold_OwnerPreventsTheEarlyReturn(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"keep":           func(d hostFixture) { d.Refusal = hostscripts.StatusKept },
		"listed program": func(d hostFixture) { d.Start(sim.Program) },
	}, func(_ *testing.T, d hostFixture, object func(hostFixture)) {
		d.runShort()
		object(d)
		d.w.Always("the owner keeps the host", time.Hour, d.Clean)
		d.Refusal = 0
		d.Close(sim.Program)
		d.AwaitLent(20 * time.Minute)
	})
}

func TestMemoryHold_WaitsForAUserUnlessAfterReclaimIsReturn(t *testing.T) {
	for _, after := range []v1beta1.AfterReclaim{v1beta1.Hold, v1beta1.DisableSchedule} {
		t.Run(string(after), func(t *testing.T) {
			withLent(t, fmt.Sprintf(`"afterReclaim":%q`, after), func(t *testing.T, d hostFixture) {
				d.ExceedReserve()
				d.awaitOut(v1beta1.PhaseDisabled)
				d.w.Always("it is held out", 13*time.Hour, func() bool { return d.Machine() == nil })
				require.Regexp(t, `^Reclaimed because the host was short of memory .* To return it: `, d.SM().Status.Message)
			})
		})
	}
}

func TestStoredMemoryHold_KeepsItsEnd(t *testing.T) {
	t.Run("2.0.2", func(t *testing.T) {
		requireStoredHold(t, "2.0.2/objects/memory.yaml", time.Date(2026, 4, 21, 7, 2, 0, 0, time.UTC),
			"(memory: the owner needs more than spec.memoryReserve). Rejoins on Tuesday at 07:02 UTC")
	})
	t.Run("2.0.3", func(t *testing.T) {
		requireStoredHold(t, "2.0.3/objects/memory.yaml", time.Date(2026, 4, 20, 19, 32, 44, 0, time.UTC),
			"(memory: 612 MiB were available (400 MiB mapped, 0 MiB newly swapped), and pods held 2268 MiB). Rejoins on Monday at 19:32 UTC")
	})
}

// requireStoredHold checks that the hold of a fixture lasts until end, and that its message has the text.
func requireStoredHold(t *testing.T, fixture string, end time.Time, text string) {
	eachLent(t, "", map[string]func(hostFixture){
		"upgrade": func(hostFixture) {},
		"restore": func(d hostFixture) { // only the annotation has the hold
			sm := d.SM().DeepCopy()
			sm.Status = v1beta1.ScheduledMachineStatus{}
			require.NoError(d.t, d.w.Management.Status().Update(d.t.Context(), sm))
		},
	}, func(_ *testing.T, d hostFixture, change func(hostFixture)) {
		d.w.Pass(2 * time.Minute)
		d.runShort()
		d.w.StopController()
		d.load(fixture)
		change(d)
		d.w.StartController(sim.Flags{})
		d.awaitCondition("Reclaimed=True/EmergencyReclaim", "Reclaimed because the host was short of memory "+text)
		d.w.Always("it is held out", time.Until(end)-time.Second, func() bool { return d.Machine() == nil })
		d.AwaitLent(5 * time.Minute)
	})
}
