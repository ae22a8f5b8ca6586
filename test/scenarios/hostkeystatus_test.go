package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/test/sim"
)

const writeStatus = "patch ScheduledMachine/status"

// withProbeCount runs a scenario like withDesk, and counts the probes of SSH ports.
func withProbeCount(t *testing.T, scenario func(t *testing.T, d hostFixture, probes *int)) {
	probes := 0
	count := plantProbes(func(key hostprobe.Key, answers bool) (hostprobe.Key, bool) {
		probes++
		return key, answers
	})
	withOptions(t, count, func(t *testing.T, d hostFixture) { scenario(t, d, &probes) })
}

// returnAfterMismatch has another computer answer at the address of a known host, and then the host.
func (d hostFixture) returnAfterMismatch(meanwhile func()) {
	d.Move("home")
	d.other("printer").Move(d.Name)
	d.addKnown()
	d.w.Pass(10 * time.Minute)
	require.True(d.t, d.showsMismatch())
	meanwhile()
	d.Move(d.Name)
}

func TestFailedStatusWrite_DoesNotResetTheRightHost(t *testing.T) {
	withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
		var stop func()
		d.returnAfterMismatch(func() { stop, *probes = d.answer(writeStatus, webhookFails), 0 })
		d.w.Pass(90 * time.Second)
		require.LessOrEqual(t, *probes, 6, "after 0, 1, 4, 13, 40 and 70 s")
		stop()
		d.AwaitLent(10 * time.Minute)
		require.Equal(t, 1, d.Joins())
	})
}

func TestCrashAtTheCreation_DoesNotResetTheRightHost(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		var stop func()
		d.returnAfterMismatch(func() { stop = d.answer("create Machine", sim.Answer{Crash: true}) })
		d.await("there is a Machine", func() bool { return d.Machine() != nil })
		stop()
		d.AwaitLent(10 * time.Minute)
		require.Equal(t, 1, d.Joins())
	})
}

func TestFailedStatusWrite_DoesNotFloodAJoiningHost(t *testing.T) {
	withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
		d.Break(sim.NoRegistration)
		d.add("").w.Pass(4 * time.Second)
		stop := d.answer(writeStatus, webhookFails)
		d.w.Pass(time.Minute)
		d.Repair(sim.NoRegistration)
		d.w.Pass(time.Minute)
		stop()
		d.AwaitLent(5 * time.Minute)
		require.LessOrEqual(t, *probes, 7)
	})
}

func TestFailedStatusWrite_DoesNotFloodALentHostDuringAnOutage(t *testing.T) {
	withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
		d.add("").AwaitLent(5 * time.Minute)
		d.answer(writeStatus, webhookFails)
		*probes = 0
		d.w.ChildDown()
		d.w.Pass(2 * time.Minute)
		require.Positive(t, *probes)
		require.LessOrEqual(t, *probes, 7, "after 0, 1, 4, 13, 40, 70 and 100 s")
	})
}

// The probe that finds the other key is not repeated, so its result must outlast the failed write.
func TestFailedStatusWrite_LendsNoOtherComputer(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		var stop func()
		colleague := d.refuseAndLeave(100*time.Second, func() { stop = d.answer(writeStatus, webhookFails) })
		d.w.Pass(3 * time.Second)
		stop()
		d.requireRemoved(colleague)
	})
}
