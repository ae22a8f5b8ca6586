package scenarios

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestReplacement_RepairsABrokenMachine(t *testing.T) {
	for name, tt := range map[string]struct {
		defect sim.Defect
		event  func(context.Context, *sim.World, *sim.Host) error
	}{
		"never registered": {defect: sim.NoRegistration},
		"never Ready":      {defect: sim.NotReady},
		"Node deleted": {event: func(ctx context.Context, w *sim.World, h *sim.Host) error {
			return w.Child.Delete(ctx, h.Node().DeepCopy())
		}},
		"new CA": {event: func(_ context.Context, _ *sim.World, h *sim.Host) error { h.RevokeCredential(); return nil }},
		"RemoteMachine deleted": {sim.NoLogin, func(ctx context.Context, w *sim.World, h *sim.Host) error {
			return w.Management.Delete(ctx, h.RemoteMachine().DeepCopy())
		}},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Add("ws-1")
				h.Break(tt.defect)
				w.Pass(time.Minute)
				if tt.event != nil {
					require.NoError(t, tt.event(t.Context(), w, h))
				}
				w.Pass(time.Minute)
				w.Always("it is Pending", 12*time.Minute, func() bool { return h.Phase() == v1alpha1.PhasePending && h.Joins() == 1 })
				w.Await("there is a new Machine", 5*time.Minute, func() bool { return h.Joins() == 2 })
				h.Repair(tt.defect)
				h.AwaitLent(2 * time.Minute)
				w.Await("the backoff is reset", time.Hour, func() bool { return h.Condition(v1alpha1.ConditionReplacement).Reason == "" })
				require.Len(t, h.Events()[v1alpha1.ReasonMachineReplaced], 1)
			})
		})
	}
}

func TestReplacement_BacksOffToOneJoinADay(t *testing.T) {
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		h := w.Add("ws-1")
		h.Break(sim.NoAgentImage)
		w.Await("the first join", time.Minute, func() bool { return h.Joins() == 1 })
		pause := 15 * time.Minute
		for n := 2; time.Since(sim.Monday()) < 7*24*time.Hour; n++ {
			w.KillLeader()
			next := w.Await("the next join", 25*time.Hour, func() bool { return h.Joins() == n }).Round(time.Minute)
			require.GreaterOrEqual(t, next, pause)
			require.Len(t, h.Events()[v1alpha1.ReasonMachineReplaced], n-1)
			pause = next
		}
		require.Equal(t, 24*time.Hour, pause)
		require.Equal(t, 15, h.Joins())

		w.Pass(time.Hour)
		h.Repair(sim.NoAgentImage)
		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Spec.Priority = new(int32(51)) })
		h.AwaitLent(time.Minute)
	})
}

func TestReplacement_SparesAMachineThatIsNotBroken(t *testing.T) {
	flapping := func(defect sim.Defect, d time.Duration) func(*sim.World, *sim.Host) {
		return func(w *sim.World, h *sim.Host) {
			for range 30 {
				h.Break(defect)
				w.Pass(d)
				h.Repair(defect)
				w.Pass(time.Minute)
			}
		}
	}
	for name, trouble := range map[string]func(*sim.World, *sim.Host){
		"the Node flaps":             flapping(sim.NotReady, time.Minute),
		"the agent restarts":         flapping(sim.AgentDead, time.Second),
		"the agent is dead at times": flapping(sim.AgentDead, 3*time.Minute),
		"the host sleeps":            func(w *sim.World, h *sim.Host) { h.Sleep(); w.Pass(time.Hour); h.PowerOn() },
		"the child cluster is down":  func(w *sim.World, _ *sim.Host) { w.ChildDown(); w.Pass(time.Hour); w.ChildUp() },
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
				h := w.Add("ws-1")
				h.Start(sim.Program) // a host that refuses is not broken either
				w.Pass(time.Hour)
				h.Close(sim.Program)
				h.AwaitLent(5 * time.Minute)
				trouble(w, h)
				h.AwaitLent(5 * time.Minute)
				w.Pass(20 * time.Minute)
				require.True(t, h.Schedulable())
				require.Equal(t, 1, h.Joins())
				require.Contains(t, []int{1, 2}, len(h.Events()[string(v1alpha1.PhaseActive)]))
			})
		})
	}
}

func TestRestore_RecordsTheCreationOfTheMachine(t *testing.T) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		h := w.Lent("ws-1")
		h.Edit(func(sm *v1alpha1.ScheduledMachine) { sm.Status = v1alpha1.ScheduledMachineStatus{} })
		w.Await("the status has the time", time.Minute, func() bool { return h.SM().Status.LastScheduledTime != nil })
	})
}
