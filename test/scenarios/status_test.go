package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestMachineReady_ReportsCause(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Break(sim.NotReady)
		d.add(specTainted + "," + specNoAgent + `,"bootstrapSpec":{"spec":{"args":["--profile=default"]}}`) // so the taint comes late
		for _, reason := range []string{"WaitingForBootstrap", "WaitingForInfrastructure", "WaitingForNode", "NodeNotReady"} {
			d.awaitCondition("MachineReady=False/"+reason, "")
		}
		d.awaitTaints()
		d.Repair(sim.NotReady)
		d.awaitCondition("Ready=True/NodeReady", "")
		d.awaitTaints("lent=1")
		d.requireEvents(1, "Pending", "Active")

		require.NoError(t, d.w.Child.Delete(t.Context(), d.Node().DeepCopy()))
		d.awaitCondition("Ready=False/NodeGone", "")
		require.Nil(t, d.SM().Status.AppliedNodeTaints)
	})
}

func TestInvalidSchedule_KeepsMachineUntilCorrectedOrDisabled(t *testing.T) {
	type fault struct{ spec, field string }
	eachLent(t, specNoGrace, map[string]fault{
		"zone": {specInvalid, "spec.schedule.timezone"},
		"cron": {`"schedule":{"cron":"61 * * * *","daysOfWeek":null,"hoursOfDay":null}`, "spec.schedule.cron"},
	}, func(t *testing.T, d hostFixture, f fault) {
		d.spec(f.spec)
		d.awaitCondition("Stalled=True/InvalidSchedule", f.field)
		d.awaitCondition("Ready=False/InvalidSchedule", "")
		d.staysIn()
		d.requireEvents(1, "Error")
		before := d.SM()
		require.Equal(t, before.Generation, before.Status.ObservedGeneration)
		d.staysIn()
		require.Equal(t, before, d.SM(), "the status is written once")

		d.spec(specOpen)
		d.AwaitLent(time.Second)
		d.awaitCondition("Stalled=/", "")
		d.spec(f.spec)
		d.spec(specDisabled)
		d.await("the host is clean", d.Clean)
	})
}

// After a rejection, the user can change every part of the spec, not only the rejected one.
func TestTemplate_CorrectedBeforeMachineExists(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		allow := d.forbid("create Machine")
		d.w.Add(d.Name, sim.Address(d.other("wrong").Name)).AwaitPhase(v1beta1.PhaseError, time.Minute)
		bootstrap := d.WorkerConfig().GetUID()
		allow()
		d.Edit(sim.Address(d.Name))
		d.AwaitLent(2 * time.Minute)
		require.Equal(t, bootstrap, d.WorkerConfig().GetUID(), "its template has not changed")

		infrastructure := d.RemoteMachine().GetUID()
		d.spec(`"infrastructureSpec":{"spec":{"user":"admin"}}`)
		d.staysIn()
		require.Equal(t, infrastructure, d.RemoteMachine().GetUID(), "objects of an existing Machine must not be replaced")
	})
}

// The objects were written for the Rust version. Their clusters do not exist.
func TestExistingObjects_FollowTheirSchedules(t *testing.T) {
	for _, file := range []string{"basic.yaml", "weekend-cron.yaml", "tainted.yaml"} {
		withDesk(t, func(t *testing.T, d hostFixture) {
			sm := manifest[v1beta1.ScheduledMachine]("testdata/scheduledmachines/" + file)
			sm.Namespace, sm.Name, sm.Spec.KillSwitch, sm.Spec.Schedule.Enabled = sim.Namespace, d.Name, false, nil
			require.NoError(t, d.w.Management.Create(t.Context(), sm))
			d.AwaitPhase(v1beta1.PhaseInactive, 7*24*time.Hour)
			next := d.SM().Status.NextActivation.Time
			d.AwaitPhase(v1beta1.PhasePending, 7*24*time.Hour)
			require.WithinDuration(t, next, time.Now(), 2*time.Second, file)
			require.True(t, d.SM().Status.InSchedule, file)
		})
	}
}
