package scenarios

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestReplacement_RepairsABrokenMachine(t *testing.T) {
	type row struct {
		defect sim.Defect
		event  func(hostFixture)
	}
	each(t, map[string]row{
		"never registered":      {defect: sim.NoRegistration},
		"never Ready":           {defect: sim.NotReady},
		"Node deleted":          {event: func(d hostFixture) { require.NoError(d.t, d.w.Child.Delete(d.t.Context(), d.Node())) }},
		"new CA":                {event: hostFixture.RevokeCredential},
		"RemoteMachine deleted": {sim.NoLogin, func(d hostFixture) { require.NoError(d.t, d.w.Management.Delete(d.t.Context(), d.RemoteMachine())) }},
	}, func(t *testing.T, d hostFixture, _ string, tt row) {
		d.w.Add(d.Name)
		d.Break(tt.defect)
		d.w.Pass(time.Minute)
		if tt.event != nil {
			tt.event(d)
		}
		d.w.Pass(time.Minute)
		d.w.Always("it is Pending", 12*time.Minute, func() bool { return d.Phase() == v1beta1.PhasePending && d.Joins() == 1 })
		d.w.Await("there is a new Machine", 5*time.Minute, func() bool { return d.Joins() == 2 })
		d.Repair(tt.defect)
		d.AwaitLent(2 * time.Minute)
		d.w.Await("the backoff is reset", time.Hour, func() bool { return d.Condition(v1beta1.ConditionReplacement).Reason == "" })
		require.Len(t, d.Events()[v1beta1.ReasonMachineReplaced], 1)
	})
}

func TestReplacement_BacksOffToOneJoinADay(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.w.Lent("ws-2", func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillIfCommands = nil }) // otherwise the limit is 90 minutes
		d.w.Add(d.Name)
		d.Break(sim.NoAgentImage)
		d.await("the first join", func() bool { return d.Joins() == 1 })
		backoff := 15 * time.Minute
		for n := 2; time.Since(sim.Monday()) < 7*24*time.Hour; n++ {
			d.w.KillLeader()
			next := d.w.Await("the next join", 25*time.Hour, func() bool { return d.Joins() == n }).Round(time.Minute)
			require.GreaterOrEqual(t, next, backoff)
			require.Len(t, d.Events()[v1beta1.ReasonMachineReplaced], n-1)
			backoff = next
		}
		require.Equal(t, 24*time.Hour, backoff)
		require.Equal(t, 15, d.Joins())

		d.w.Pass(time.Hour)
		d.Repair(sim.NoAgentImage)
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Priority = new(int32(51)) })
		d.AwaitLent(time.Minute)
	})
}

func TestReplacement_SparesAMachineThatIsNotBroken(t *testing.T) {
	flapping := func(defect sim.Defect, lasts time.Duration) func(hostFixture) {
		return func(d hostFixture) {
			for range 30 {
				d.Break(defect)
				d.w.Pass(lasts)
				d.Repair(defect)
				d.w.Pass(time.Minute)
			}
		}
	}
	eachLent(t, "", map[string]func(hostFixture){
		"the Node flaps":             flapping(sim.NotReady, time.Minute),
		"the agent restarts":         flapping(sim.AgentDead, time.Second),
		"the agent is dead at times": flapping(sim.AgentDead, 3*time.Minute),
		"the host sleeps":            func(d hostFixture) { d.Sleep(); d.w.Pass(time.Hour); d.PowerOn() },
		"the child cluster is down":  func(d hostFixture) { d.w.ChildDown(); d.w.Pass(time.Hour); d.w.ChildUp() },
	}, func(t *testing.T, d hostFixture, trouble func(hostFixture)) {
		trouble(d)
		d.AwaitLent(5 * time.Minute)
		d.w.Pass(20 * time.Minute)
		require.True(t, d.Schedulable())
		require.Equal(t, 1, d.Joins())
		require.Contains(t, []int{1, 2}, len(d.Events()[string(v1beta1.PhaseActive)]))
	})
}

func TestReplacement_SparesASlowJoin(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the host refuses":   func(d hostFixture) { d.Start(sim.Program); d.w.Pass(time.Hour); d.Close(sim.Program) },
		"the set-up is slow": func(d hostFixture) { d.SetUpTime = 25 * time.Minute; d.w.Pass(d.SetUpTime) },
		"the agent arms while the controller is down": func(d hostFixture) {
			d.awaitCondition("AwaitingNode=True/AgentNotArmed", "")
			d.w.Pass(3 * time.Second)
			d.w.StopController()
			d.w.Pass(time.Hour)
			require.True(d.t, d.Armed())
			d.w.StartController(sim.Flags{})
		},
	}, func(t *testing.T, d hostFixture, _ string, delay func(hostFixture)) {
		delay(d.add(""))
		d.AwaitLent(5 * time.Minute)
		d.w.Always("the Node takes pods", 20*time.Minute, d.Schedulable)
		require.Equal(t, 1, d.Joins())
	})
}

func TestRestore_RecordsTheCreationOfTheMachine(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Status = v1beta1.ScheduledMachineStatus{} })
		d.await("the status has the time", func() bool { return d.SM().Status.LastScheduledTime != nil })
	})
}

func TestRestore_UncordonsWithoutTheRecordOfTheShutdown(t *testing.T) {
	withLent(t, "", func(t *testing.T, d hostFixture) {
		restore := d.w.BackUpManagement()
		d.spec(specClosed)
		d.await("the Node is cordoned", func() bool { return d.Node().Spec.Unschedulable })
		restore()
		d.await("the Node takes pods", d.Schedulable)
		require.NotContains(t, d.Node().Annotations, v1beta1.CordonedAnnotation)
	})
}

func TestReplacement_HasOneEventIfItsStatusWriteFails(t *testing.T) {
	eachLent(t, "", map[string]sim.Answer{"refused": webhookFails, "lost answer": {Lose: true}}, func(t *testing.T, d hostFixture, fault sim.Answer) {
		d.Break(sim.NotReady)
		d.w.Intercept(func(r sim.Request) (a sim.Answer) {
			if strings.Contains(string(r.Patch), `"replacement"`) {
				a, fault = fault, a
			}
			return a
		})
		d.w.Pass(22 * time.Minute)
		require.Zero(t, fault)
		require.Equal(t, 2, d.Joins())
		d.requireEvents(1, v1beta1.ReasonMachineReplaced)
	})
}
