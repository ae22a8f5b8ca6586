package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/scheduledmachine"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

func (d hostFixture) showsMismatch() bool { return blocked(d.Host) == v1beta1.ReasonHostKeyMismatch }

// sleepReinstalled has a known host answer with another key, and suspend before an alert has fired.
func (d hostFixture) sleepReinstalled(edits ...func(*v1beta1.ScheduledMachine)) {
	d.t.Helper()
	d.addKnown(edits...)
	d.Break(sim.OtherHostKey)
	d.awaitCondition(keyMismatch, "")
	d.Sleep()
}

// countWakes suspends the host a quarter of an hour after each wake.
func (d hostFixture) countWakes(during time.Duration) (wakes int) {
	for end := time.Now().Add(during); time.Now().Before(end); d.w.Pass(time.Minute) {
		if d.On() {
			wakes++
			d.w.Pass(14 * time.Minute)
			d.Sleep()
		}
	}
	return wakes
}

func TestMismatch_ShowsWhileTheHostIsOffAndTheScheduleIsClosed(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		recorded := d.Key().Fingerprint
		d.sleepReinstalled()
		d.monitor().awaitAlert(30 * time.Minute)
		d.w.KillLeader()
		d.w.Always("it is reported", 14*time.Hour, d.showsMismatch)
		require.Equal(t, v1beta1.PhaseInactive, d.Phase())
		require.Equal(t, check.Error, check.Machine(d.SM(), time.Now()).Level)
		d.awaitCondition(keyMismatch, recorded)
		d.awaitCondition(keyMismatch, d.Key().Fingerprint)
		version := d.SM().ResourceVersion
		d.w.Pass(time.Hour)
		require.Equal(t, version, d.SM().ResourceVersion)

		d.obey(v1beta1.ConditionReady, v1beta1.HostKeyAnnotation)
		d.awaitCondition("Ready=True/OutOfSchedule", "")
		d.PowerOn()
		d.AwaitLent(10 * time.Hour)
	})
}

func TestMismatch_Ends(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the host proves its key":   func(d hostFixture) { d.Repair(sim.OtherHostKey); d.Start(sim.Program); d.PowerOn() },
		"the annotation is removed": func(d hostFixture) { d.annotate(d.SM(), v1beta1.HostKeyAnnotation, "null") },
		"the address changes":       func(d hostFixture) { d.spec(specOtherHost) },
		"the machine is disabled":   func(d hostFixture) { d.spec(specDisabled) },
	}, func(t *testing.T, d hostFixture, _ string, end func(hostFixture)) {
		d.sleepReinstalled()
		d.w.Always("it is reported", 20*time.Minute, d.showsMismatch)
		end(d)
		d.awaitCondition("HostUnfit=/", "")
		require.Nil(t, d.SM().Status.Refusal)
		d.w.Await("it is no longer reported", time.Second, func() bool { return blocked(d.Host) == "" })
	})
}

func TestMismatch_EndsIfKeysAreNoLongerChecked(t *testing.T) {
	probes := true
	withOptions(t, sim.Options{Plant: func(_ *emergency.Reconciler, r *scheduledmachine.Reconciler) {
		if !probes {
			r.Hosts.Probe = nil
		}
	}}, func(t *testing.T, d hostFixture) {
		d.sleepReinstalled()
		probes = false
		d.PowerOn()
		d.w.StartController(sim.Flags{})
		d.AwaitLent(time.Minute)
		d.staysIn()
		require.Empty(t, blocked(d.Host))
	})
}

func TestFailedExchange_IsNotRememberedAndEndsNothing(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.Break(sim.NoKeyExchange)
		d.addKnown()
		d.awaitCondition(keyMismatch, "proves no host key")
		d.Sleep()
		d.await("it is not reported", func() bool { return blocked(d.Host) == "" })

		d.Repair(sim.NoKeyExchange)
		d.Break(sim.OtherHostKey)
		d.PowerOn()
		d.awaitCondition(keyMismatch, d.Key().Fingerprint)
		d.Break(sim.NoKeyExchange)
		d.awaitCondition(keyMismatch, "proves no host key")
		d.Sleep()
		d.awaitCondition(keyMismatch, d.Key().Fingerprint)
	})
}

func TestMismatch_WakesTheHostOnceANight(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.sleepReinstalled(sim.WakeOnLAN)
		require.Equal(t, 1, d.countWakes(23*time.Hour))
		require.Equal(t, 1, d.countWakes(24*time.Hour))
		d.Repair(sim.OtherHostKey)
		d.AwaitLent(2 * time.Hour)
	})
}

func TestMismatch_AcceptingTheKeyResumesTheWaking(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.sleepReinstalled(sim.WakeOnLAN)
		require.Equal(t, 1, d.countWakes(time.Hour))
		d.obey(v1beta1.ConditionReady, v1beta1.HostKeyAnnotation)
		d.AwaitLent(15 * time.Minute)
	})
}

func TestFailedExchange_DoublesTheDelayOfTheNextWake(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.NoKeyExchange)
		d.Sleep()
		d.addKnown(sim.WakeOnLAN)
		require.LessOrEqual(t, d.countWakes(12*time.Hour), 7)
	})
}
