package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestSchedule_MachineFollowsItThroughAllPhases(t *testing.T) {
	withLent(t, `"schedule":{"hoursOfDay":["19","21"]}`, func(t *testing.T, d hostFixture) {
		d.AwaitPhase(v1beta1.PhaseShuttingDown, time.Hour)
		require.WithinDuration(t, sim.Monday().Add(time.Hour), time.Now(), 2*time.Second)
		d.w.Always("the pods run during the grace period", 5*time.Minute, func() bool { return d.Containers() == 3 })
		d.awaitOut(v1beta1.PhaseInactive)
		d.awaitCondition("AgentReady=False/NoNode", "")
		d.requireEvents(1, "Pending", "Active", "ShuttingDown", "Inactive")
		require.Nil(t, d.SM().Status.Shutdown)

		d.AwaitLent(time.Hour)
		require.Equal(t, 21, time.Now().UTC().Hour())
		d.spec(specDisabled + "," + specNoGrace)
		d.AwaitPhase(v1beta1.PhaseShuttingDown, time.Second)
		d.awaitOut(v1beta1.PhaseDisabled)
	})
}

func TestShutdown_IsInterrupted(t *testing.T) {
	stages := map[string]func(hostFixture){
		"in the grace period": func(d hostFixture) {
			d.spec(specClosed)
			d.awaitCondition("ShuttingDown=True/GracePeriod", "The drain of Node")
		},
		"in the drain": hostFixture.beginDrain,
		"in the drain of the next leader": func(d hostFixture) {
			d.beginDrain()
			before := d.SM().Status.Shutdown
			d.w.KillLeader()
			d.w.Pass(time.Minute)
			require.Equal(d.t, before, d.SM().Status.Shutdown)
			require.True(d.t, d.Node().Spec.Unschedulable)
		},
	}
	for name, interrupt := range map[string]func(hostFixture){
		"by the owner":       func(d hostFixture) { d.Start(sim.Program); d.awaitOut(v1beta1.PhaseDisabled) },
		"by the kill switch": func(d hostFixture) { d.spec(specKill); d.awaitOut(v1beta1.PhaseTerminated) },
		"by the schedule": func(d hostFixture) {
			d.spec(specOpen)
			d.AwaitLent(time.Second)
			d.staysIn()
			d.awaitCondition("ShuttingDown=/", "")
			require.Nil(d.t, d.SM().Status.Shutdown)
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachLent(t, "", stages, func(_ *testing.T, d hostFixture, reach func(hostFixture)) {
				reach(d)
				d.w.Always("the agent stays armed", 30*time.Second, d.Armed)
				interrupt(d)
			})
		})
	}
}

func TestShutdown_KeepsCordonOfAdministrator(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		d.patch(d.w.Child, d.Node(), `{"spec":{"unschedulable":true}}`)
		d.w.Pass(time.Second)
		d.beginDrain()
		d.spec(specOpen)
		d.awaitCondition("ShuttingDown=/", "")
		require.True(t, d.Node().Spec.Unschedulable)
	})
}

func TestDrain_EndsAtItsTimeout(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"with a PodDisruptionBudget": hostFixture.beginDrain,
		"without the child cluster": func(d hostFixture) {
			d.w.ChildDown()
			d.spec(specClosed)
			d.awaitCondition("ShuttingDown=True/NotConnected", "Node ws-1 cannot be drained")
		},
	}, func(t *testing.T, d hostFixture, block func(hostFixture)) {
		end := time.Now().Add(5 * time.Minute)
		block(d)
		d.w.Await("the Machine is deleted", time.Hour, d.machineDeleted)
		require.WithinDuration(t, end, time.Now(), 15*time.Second)
		d.w.ChildUp()
		d.awaitOut(v1beta1.PhaseInactive)
		d.requireEvents(1, v1beta1.ReasonDrainTimedOut)
	})
}

func TestShutdown_ReportsDeletionHook(t *testing.T) {
	withLent(t, specNoGrace, func(_ *testing.T, d hostFixture) {
		const hook = "pre-terminate.delete.hook.machine.cluster.x-k8s.io/backup"
		d.annotate(d.Machine(), hook, `""`)
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/DeletionHook", hook)
		d.w.Always("the clean-up waits for the hook", time.Minute, func() bool { return !d.Clean() })
		d.annotate(d.Machine(), hook, "null")
		d.awaitOut(v1beta1.PhaseInactive)
	})
}

// k0smotron never releases a RemoteMachine that is deleted before its Machine has bootstrap data.
func TestShutdown_WaitsForBootstrapDataUnlikeKillSwitch(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add(specNoGrace).await("the Machine has a finalizer", func() bool { return d.Machine() != nil && d.Machine().GetFinalizers() != nil })
		d.annotate(d.Machine(), "cluster.x-k8s.io/paused", `""`)
		d.spec(specClosed)
		d.awaitCondition("ShuttingDown=True/WaitingForBootstrap", "Waiting for the bootstrap data of K0sWorkerConfig ws-1")
		require.False(t, d.machineDeleted())

		d.spec(specKill)
		d.w.Await("the Machine is deleted", time.Second, d.machineDeleted)
		d.awaitCondition("ShuttingDown=True/Paused", "")
		d.requireEvents(1, v1beta1.ReasonDeletedBeforeBootstrap)
		d.annotate(d.Machine(), "cluster.x-k8s.io/paused", "null")
		d.awaitOut(v1beta1.PhaseTerminated)
	})
}

func TestDeletion_InEveryPhase(t *testing.T) {
	each(t, map[v1beta1.Phase]string{
		"Pending": "", "Active": "", "ShuttingDown": specClosed, "Inactive": specClosed, "Disabled": specDisabled,
		"Terminated": specKill, "Error": specInvalid,
	}, func(_ *testing.T, d hostFixture, phase v1beta1.Phase, spec string) {
		if d.add(specNoGrace); spec != "" {
			d.AwaitLent(2 * time.Minute)
			d.spec(spec)
		}
		d.AwaitPhase(phase, time.Minute)
		d.delete()
		d.awaitOut("")
	})
}

func TestPausedCluster_DelaysScheduleButNotOwner(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		pause := func(paused bool) {
			d.patch(d.w.Management, d.w.Cluster(), fmt.Sprintf(`{"spec":{"paused":%t}}`, paused))
		}
		pause(true)
		d.add(specNoGrace).staysOut()
		require.Contains(t, d.SM().Status.Message, "Cluster lab is paused, so no machine is created")
		pause(false)
		second := d.other("ws-2").add(specNoGrace)
		d.AwaitLent(2 * time.Minute)
		second.AwaitLent(time.Minute)

		pause(true)
		d.w.Pass(time.Second)
		second.spec(specClosed)
		second.awaitCondition("ShuttingDown=True/Paused", "Cluster lab is paused, so the machine is not removed")
		second.staysIn()
		d.Start(sim.Program)
		d.awaitCondition("ShuttingDown=True/Paused", "the host is not cleaned")
		require.Nil(t, d.Node())
		require.Nil(t, d.RemoteMachine().GetDeletionTimestamp())

		pause(false)
		d.awaitOut(v1beta1.PhaseDisabled)
		second.awaitOut(v1beta1.PhaseInactive)
	})
}
