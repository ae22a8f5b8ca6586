package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// requireFewProbes lets three minutes pass, each with fewer than ten probes.
func (d hostFixture) requireFewProbes(probes *int) {
	d.t.Helper()
	for minute := range 3 {
		*probes = 0
		d.w.Pass(time.Minute)
		require.Less(d.t, *probes, 10, "minute %d", minute+1)
	}
}

func TestFailingWebhook_DoesNotFloodAHostThatWaitsToJoin(t *testing.T) {
	for _, delay := range []time.Duration{0, 3 * time.Second, 5 * time.Second} {
		t.Run(fmt.Sprint("fails after ", delay), func(t *testing.T) {
			withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
				repair := d.answer("create Machine", sim.Answer{Delay: delay, Refuse: webhookFails.Refuse})
				d.add("").requireFewProbes(probes)
				require.Equal(t, v1beta1.ReasonAPIError, d.Condition(v1beta1.ConditionReady).Reason)
				repair()
				d.AwaitLent(2 * time.Minute)
			})
		})
	}
}

func TestFailingWebhook_DoesNotFloodAHostThatLeaves(t *testing.T) {
	withProbeCount(t, func(_ *testing.T, d hostFixture, probes *int) {
		d.add(specNoGrace).AwaitLent(5 * time.Minute)
		repair := d.answer("delete Machine", webhookFails)
		d.spec(specClosed)
		d.requireFewProbes(probes)
		repair()
		d.AwaitPhase(v1beta1.PhaseInactive, 2*time.Minute)
	})
}

func TestDelayedCreation_LendsNoOtherComputer(t *testing.T) {
	each(t, map[string]func(hostFixture) (end func()){
		"failing webhook": func(d hostFixture) func() { return d.answer("create Machine", webhookFails) },
		"slow child":      func(d hostFixture) func() { return d.answer(listConfigMaps, sim.Answer{Delay: 5 * time.Second}) },
	}, func(t *testing.T, d hostFixture, _ string, delay func(hostFixture) func()) {
		d.w.Pass(time.Second) // the controller connects
		end := delay(d)
		d.addKnown()
		d.w.Pass(3 * time.Second)
		d.Move("home")
		d.other("colleague").Move(d.Name)
		end()
		d.staysOut()
		require.True(t, d.showsMismatch())
	})
}

func TestBriefError_DelaysAJoinByASecond(t *testing.T) {
	each(t, map[string]struct{}{"get Machine": {}, "create K0sWorkerConfig": {}, "create Machine": {}}, func(_ *testing.T, d hostFixture, request string, _ struct{}) {
		d.w.Pass(time.Second)
		repair := d.answer(request, webhookFails)
		d.add("").w.Pass(300 * time.Millisecond)
		repair()
		d.w.Await("there is a Machine", time.Second, func() bool { return d.Machine() != nil })
		d.AwaitPhase(v1beta1.PhaseActive, 30*time.Second)
	})
}

// touch makes the controller reconcile a machine once a second, until each probe that it may make is used up.
func (d hostFixture) touch() {
	for i := range 20 {
		d.annotate(d.SM(), "example.org/touched", fmt.Sprintf(`"%d"`, i))
		d.w.Pass(time.Second)
	}
}

func TestProbeLimit_LeavesProbesForADeparture(t *testing.T) {
	each(t, map[string]string{"schedule": specClosed, "kill switch": specKill}, func(_ *testing.T, d hostFixture, _, spec string) {
		d.addRefusing(specNoGrace)
		d.touch()
		d.spec(spec)
		d.w.Await("the Machine is deleted", time.Second, d.machineDeleted)
	})
}

func TestProbeLimit_LeavesAProbeForTheKillSwitch(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.addRefusing(specNoGrace)
		repair := d.answer("delete Machine", webhookFails)
		d.spec(specClosed)
		d.touch()
		repair()
		d.spec(specKill)
		d.w.Await("the Machine is deleted", time.Second, d.machineDeleted)
	})
}

// Without a probe, nothing shows that the host is still the one that has answered.
func TestProbeLimit_CreatesNoMachineWithoutAProbe(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		repair := d.answer("create Machine", webhookFails)
		d.addKnown()
		d.touch()
		d.Move("home")
		d.other("colleague").Move(d.Name)
		repair()
		d.touch()
		d.staysOut()
		require.Zero(t, d.Joins())
	})
}

func TestProbeLimit_LeavesNoHostUncheckedAfterItsSetUp(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		colleague := d.refuseAndLeave(100*time.Second, d.touch)
		d.w.Await("the Machine is deleted", 16*time.Second, d.machineDeleted)
		d.requireRemoved(colleague)
	})
}

func TestProbeLimit_ServesAHostThatIsDueAndNotClean(t *testing.T) {
	withLent(t, specNoGrace, func(_ *testing.T, d hostFixture) {
		d.spec(specClosed)
		d.await("the Machine is deleted", d.machineDeleted)
		d.PowerOff()
		d.w.Await("the host is not clean", 5*time.Minute, func() bool { return d.Condition(v1beta1.ConditionHostNotClean).Reason != "" })
		d.spec(specOpen)
		d.touch()
		d.awaitCondition("HostAway=True/HostAway", "")
		d.PowerOn()
		d.AwaitLent(2 * time.Minute)
	})
}

func TestProbeLimit_AppliesToTheKillSwitchOfAHostThatIsOff(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.PowerOff()
		d.w.Pass(2 * time.Minute)
		d.spec(specKill)
		d.touch()
		d.touch()
		require.Empty(t, d.Events()[v1beta1.ReasonAPIError], "the limit is no failure")
		d.PowerOn()
		d.w.Await("the Machine is deleted", time.Minute, d.machineDeleted)
	})
}

func TestProbeLimit_IsNoAnswerOfAHostWithVolumes(t *testing.T) {
	eachLent(t, specNoGrace, map[string]string{"schedule": specClosed, "kill switch": specKill}, func(t *testing.T, d hostFixture, spec string) {
		d.runJobPod("writer", claimedDisk)
		d.Sleep()
		d.w.Pass(2 * time.Minute)
		d.spec(spec)
		d.touch()
		d.touch()
		require.True(t, d.holdsVolume())
	})
}

func TestProbeLimit_IsNoSignOfACleanHost(t *testing.T) {
	withLent(t, specNoGrace, func(t *testing.T, d hostFixture) {
		d.spec(specClosed)
		d.await("the Machine is deleted", d.machineDeleted)
		d.PowerOff()
		d.w.Await("the host is not clean", 5*time.Minute, func() bool { return d.Condition(v1beta1.ConditionHostNotClean).Reason != "" })
		was := d.Condition(v1beta1.ConditionHostNotClean)
		d.touch()
		require.Equal(t, was, d.Condition(v1beta1.ConditionHostNotClean))
	})
}

func TestProbeBackoff_OfAJoinDelaysNoDeparture(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.addRefusing(specNoGrace)
		d.answer("patch RemoteMachine", webhookFails)
		d.w.Pass(5 * time.Minute)
		d.spec(specClosed)
		d.w.Await("the Machine is deleted", time.Second, d.machineDeleted)
	})
}

func TestProbeLimit_IsNoFailureForAMachineWithoutItsScheduledMachine(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.forceDelete()
		d.w.Pass(59 * time.Minute)
		d.PowerOff()
		d.w.Pass(3 * time.Minute)
		for i := range 20 {
			d.annotate(d.Machine(), "example.org/touched", fmt.Sprintf(`"%d"`, i))
			d.w.Pass(time.Second)
		}
		require.False(t, d.machineDeleted())
		require.Zero(t, d.w.Metric("fivespot_errors_total", "controller=alone"))
		d.PowerOn()
		d.w.Await("the Machine is deleted", 2*time.Minute, d.machineDeleted)
	})
}
