package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// forAnHour is the schedule that lend --for 1h gives a new machine.
func forAnHour(sm *v1beta1.ScheduledMachine) {
	sm.Spec.Schedule = v1beta1.Schedule{Timezone: "UTC", Enabled: new(true), OpenUntil: &metav1.Time{Time: time.Now().Add(time.Hour)}}
}

// staysOutForAWeek lets more than a week pass, in which the host has no Machine and is not woken.
func (d hostFixture) staysOutForAWeek() {
	d.t.Helper()
	d.PowerOff()
	d.w.Always("the host stays out and off", 8*24*time.Hour, func() bool { return d.Machine() == nil && !d.On() })
	d.monitor().staysQuiet(40 * time.Minute)
}

func TestEmptySchedule_LendsForAnHourAndThenStaysClosed(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		end := time.Now().Add(time.Hour)
		d.PowerOff()
		d.w.Add(d.Name, sim.WakeOnLAN, forAnHour)
		d.AwaitLent(5 * time.Minute)
		require.WithinDuration(t, end, d.SM().Status.NextCleanup.Time, time.Second)
		require.Nil(t, d.SM().Status.NextActivation)
		d.w.Always("the host is lent", time.Until(end)-time.Second, d.Schedulable)

		d.AwaitPhase(v1beta1.PhaseInactive, 10*time.Minute)
		d.staysOutForAWeek()
		require.Nil(t, d.SM().Status.NextActivation)
		require.Contains(t, d.Condition(v1beta1.ConditionScheduled).Message, "spec.schedule has no hours")

		d.spec(`"schedule":{"windows":[{"daysOfWeek":["mon-sun"],"hoursOfDay":["19-6"]}]}`)
		d.AwaitLent(24 * time.Hour)
	})
}

func TestEmptySchedule_ReclaimedMachineDoesNotReturnAfterItsHour(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Add(d.Name, sim.WakeOnLAN, forAnHour)
		d.spec(`"afterReclaim":"Return","returnAfter":"12h"`)
		d.AwaitLent(5 * time.Minute)
		d.request()
		d.AwaitPhase(v1beta1.PhaseDisabled, 5*time.Minute)
		d.w.Pass(time.Minute)
		require.Contains(t, d.SM().Status.Message, "Its schedule does not open again")
		d.staysOutForAWeek()
		require.Equal(t, v1beta1.PhaseInactive, d.SM().Status.Phase)
	})
}
