package scenarios

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

func (d hostFixture) isUnfit() bool { return blocked(d.Host) == v1beta1.ReasonHostUnfit }

// awaitRefusal waits until Ready shows a refusal.
func (d hostFixture) awaitRefusal(reason k0smotron.JoinRefusalReason) {
	d.t.Helper()
	d.awaitCondition("Ready=False/HostRefuses", reason.Message())
}

// sleepUnfit has the host refuse, and suspend before it is reported.
func (d hostFixture) sleepUnfit() {
	d.t.Helper()
	d.add("").Refusal = hostscripts.StatusDiskFull
	d.w.Pass(2 * time.Minute)
	d.Sleep()
	d.w.Pass(10 * time.Minute)
	require.True(d.t, d.isUnfit())
}

// closeSchedule closes the schedule, and waits until the Machine is gone.
func (d hostFixture) closeSchedule() {
	d.t.Helper()
	d.PowerOn()
	d.spec(specClosed)
	d.w.Await("it is inactive", 30*time.Minute, func() bool { return d.Phase() == v1beta1.PhaseInactive })
}

func TestUnfitHost_StaysReportedByDayAndNight(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Refusal, d.SuspendAfter = hostscripts.StatusDiskFull, 20*time.Minute
		d.Lock()
		d.Sleep()
		d.w.Add(d.Name, sim.WakeOnLAN, openAtNight)
		d.w.At(time.Now().Add(13*time.Hour), func() { d.PowerOn(); d.Unlock() })
		d.w.At(time.Now().Add(22*time.Hour), d.Lock)
		d.w.Await("it refuses", 5*time.Minute, func() bool { return d.Condition("Ready").Reason == v1beta1.ReasonHostRefuses })
		refusedAt := time.Now().UTC()
		d.monitor().awaitAlert(30 * time.Minute)
		d.w.StopController()
		d.w.StartController(sim.Flags{})
		d.w.Always("it is reported", 14*time.Hour, d.isUnfit)

		require.Equal(t, v1beta1.PhaseInactive, d.SM().Status.Phase)
		require.Contains(t, fmt.Sprint(check.Machine(d.SM(), time.Now())), refusedAt.Format(time.DateOnly)+": "+k0smotron.DiskFull.Message())
		require.Contains(t, status.NeedsPerson(&d.SM().Status, time.Now()).Message, refusedAt.Format("2006-01-02 15:04 MST"))
		d.w.Always("it is reported", 12*time.Hour, d.isUnfit)
		require.Greater(t, d.Machine().GetCreationTimestamp().Sub(refusedAt), 23*time.Hour, "it is tried again")
	})
}

func TestUnfitHost_StaysReportedWithoutProofOfARepair(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the owner works":     func(d hostFixture) { d.PowerOn(); d.Start(sim.Program) },
		"the spec changes":    func(d hostFixture) { d.spec(specPreinstalled); d.PowerOn() },
		"the schedule closes": func(d hostFixture) { d.spec(specClosed) },
		"an edit by day":      func(d hostFixture) { d.closeSchedule(); d.spec(specPreinstalled) },
		"another spelling":    func(d hostFixture) { d.spec(`"infrastructureSpec":{"spec":{"address":"WS-1.","port":22}}`) },
		"a pause":             func(d hostFixture) { d.pauseCluster(true) },
	}, func(t *testing.T, d hostFixture, _ string, change func(hostFixture)) {
		d.sleepUnfit()
		change(d)
		d.w.Always("it is reported", 30*time.Minute, d.isUnfit)
		require.Contains(t, fmt.Sprint(check.Machine(d.SM(), time.Now())), k0smotron.DiskFull.Message())
	})
}

func TestUnfitHost_StaysReportedIfAShutdownEndsTheCheck(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.sleepUnfit()
		d.Refusal = 128 + int(syscall.SIGTERM)
		d.PowerOn()
		d.w.Pass(5 * time.Minute)
		d.PowerOff()
		d.w.Pass(time.Hour)
		require.True(t, d.isUnfit())
	})
}

func TestUnfitHost_CausesNoWritesWhileTheScheduleIsClosed(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.sleepUnfit()
		d.PowerOn()
		d.spec(specClosed)
		d.w.Pass(30 * time.Minute)
		before := d.SM().ResourceVersion
		d.w.Always("it is reported", time.Hour, d.isUnfit)
		require.Equal(t, before, d.SM().ResourceVersion)
	})
}

func TestUnfitHost_IsForgotten(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"it joins":                      func(d hostFixture) { d.Refusal = 0; d.PowerOn() },
		"disabled":                      func(d hostFixture) { d.spec(specDisabled) },
		"kill switch":                   func(d hostFixture) { d.spec(specKill) },
		"kill switch without a Machine": func(d hostFixture) { d.closeSchedule(); d.spec(specKill) },
	}, func(_ *testing.T, d hostFixture, _ string, end func(hostFixture)) {
		d.sleepUnfit()
		end(d)
		d.w.Await("it is not reported", 5*time.Minute, func() bool { return !d.isUnfit() })
		m := d.monitor()
		m.staysQuiet(5 * time.Minute)
		d.PowerOff()
		m.staysQuiet(30 * time.Minute)
	})
}

const specOtherHost = `"infrastructureSpec":{"spec":{"address":"ws-9"}}`

func TestUnfitHost_IsForgottenWhenTheAddressChanges(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the wrong host is on":   func(d hostFixture) { d.PowerOn(); d.spec(specOtherHost) },
		"the wrong host wakes":   func(d hostFixture) { d.spec(specOtherHost); d.w.Pass(5 * time.Minute); d.PowerOn() },
		"the schedule is closed": func(d hostFixture) { d.closeSchedule(); d.spec(specOtherHost) },
		"after a restart": func(d hostFixture) {
			d.closeSchedule()
			d.w.KillLeader()
			d.w.Pass(time.Minute)
			d.spec(specOtherHost)
		},
		"the controller is down by day": func(d hostFixture) {
			d.closeSchedule()
			d.w.StopController()
			d.spec(specOtherHost)
			d.w.StartController(sim.Flags{})
		},
		"the controller is down": func(d hostFixture) {
			d.w.StopController()
			d.spec(specOtherHost)
			d.w.StartController(sim.Flags{})
			d.awaitCondition("HostUnfit=/", "")
			d.PowerOn()
		},
	}, func(_ *testing.T, d hostFixture, _ string, correct func(hostFixture)) {
		d.sleepUnfit()
		d.other("ws-9").Start(sim.Program)
		correct(d)
		d.awaitCondition("HostUnfit=/", "")
		d.monitor().staysQuiet(time.Hour)
	})
}

func TestUnfitHost_IsReportedAtItsNewAddress(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.sleepUnfit()
		d.PowerOn()
		d.other("ws-9").Refusal = hostscripts.StatusPortInUse
		d.spec(specOtherHost)
		d.w.Pass(15 * time.Minute)
		d.other("ws-9").Sleep()
		d.w.Always("it is reported", time.Hour, d.isUnfit)
		d.awaitCondition("HostUnfit=True/HostRefuses", k0smotron.PortInUse.Message())
	})
}

func TestUnfitHost_IsForgottenWhenALaterStepFails(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"a download after a full disk": func(d hostFixture) {
			d.sleepUnfit()
			d.Refusal = hostscripts.StatusNoDownload
		},
		"the battery after a full disk": func(d hostFixture) {
			d.sleepUnfit()
			d.Refusal = hostscripts.StatusOnBattery
		},
		"the owner after an upload": func(d hostFixture) {
			d.Break(sim.NoSudo)
			d.sleepUnfit()
			d.Repair(sim.NoSudo)
			d.Refusal = hostscripts.StatusProgramRuns
		},
	}, func(_ *testing.T, d hostFixture, _ string, prepare func(hostFixture)) {
		prepare(d)
		d.PowerOn()
		d.w.Pass(5 * time.Minute)
		d.awaitCondition("HostUnfit=/", "")
	})
}

func TestUnfitHost_HidesNoOtherFault(t *testing.T) {
	each(t, map[string]func(hostFixture){
		v1beta1.ReasonInvalidSchedule:          func(d hostFixture) { d.spec(specInvalid) },
		v1beta1.ReasonMachineDeleting:          func(d hostFixture) { d.keepMachine().spec(specClosed) },
		v1beta1.ReasonWaitingForInfrastructure: func(d hostFixture) { d.Break(sim.NoLogin) },
	}, func(t *testing.T, d hostFixture, reason string, begin func(hostFixture)) {
		d.sleepUnfit()
		begin(d)
		d.PowerOn()
		d.w.Pass(13 * time.Minute)
		require.Equal(t, reason, blocked(d.Host))
		d.awaitCondition("HostUnfit=True/HostRefuses", k0smotron.DiskFull.Message())
	})
}

func TestUnfitHost_DoesNotHideALoginThatFailsAfterItWakes(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.sleepUnfit()
		d.Break(sim.NoLogin)
		d.PowerOn()
		d.w.Pass(4 * time.Minute)
		d.awaitCondition("Ready=False/WaitingForInfrastructure", "cannot log in")
	})
}
