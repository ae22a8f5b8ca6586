package main

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// incident is something that breaks on every host of a world.
type incident struct {
	name string
	// early has it strike before the first join, and not while the hosts are lent.
	early bool
	// size is the number of hosts, and besideLimit replaces the constant, unless they are zero.
	size        int
	besideLimit time.Duration
	// strike breaks the world, each a host, and atStart a host whose owner has just started the
	// program. repair ends a cause that the product cannot end.
	strike                func(*testing.T, *sim.World, []*sim.Host)
	each, atStart, repair step
	// restore is repair for the world.
	restore func(*sim.World)
}

type step = func(*testing.T, *sim.World, *sim.Host)

func do(act func(*sim.Host)) step { return func(_ *testing.T, _ *sim.World, h *sim.Host) { act(h) } }

// with adds a defect of the hosts that an administrator repairs.
func (i incident) with(defect sim.Defect) incident {
	i.each, i.repair = do(func(h *sim.Host) { h.Break(defect) }), do(func(h *sim.Host) { h.Repair(defect) })
	return i
}

func incidents() []incident {
	return append([]incident{
		incident{name: "the agent's image cannot be pulled", early: true}.with(sim.NoAgentImage),
		incident{name: "the agent never starts, or finds no credential", early: true}.with(sim.AgentDead),
		incident{name: "the agent dies while pods run"}.with(sim.AgentDead),
		{name: "the list gets one invalid entry and 200 additional entries", each: do(addBadEntries), repair: do(removeInvalidEntry)},
		{name: "a lost management cluster has left its ConfigMaps", early: true, each: leaveConfigMap},
		{name: "a second ScheduledMachine has the same address", each: addTwin, repair: deleteTwin},
		{name: "the child cluster is restored from a backup", strike: restoreChild},
		{name: "the child cluster is restored to before the join", early: true, strike: restoreChild},
		{name: "the power fails during the clean-up", atStart: cutPower},
		{
			name: "the host gets a new address", each: do(func(h *sim.Host) { h.Move("new-" + h.Name) }),
			repair: do(func(h *sim.Host) { h.Edit(sim.Address("new-" + h.Name)) }),
		},
		incident{name: "k0smotron's SSH login fails"}.with(sim.NoLogin),
		{name: "the Node is deleted", each: func(t *testing.T, w *sim.World, h *sim.Host) {
			require.NoError(t, w.Child.Delete(t.Context(), h.Node()))
		}},
		incident{name: "the Node never registers", early: true}.with(sim.NoRegistration),
		incident{name: "the Node never gets Ready", early: true}.with(sim.NotReady),
		{name: "the RemoteMachine is deleted", each: func(t *testing.T, w *sim.World, h *sim.Host) {
			require.NoError(t, w.Management.Delete(t.Context(), h.RemoteMachine()))
		}},
		{name: "the join token has expired", early: true, each: expireToken},
		{name: "the child cluster gets a new CA", each: do((*sim.Host).RevokeCredential)},
		{name: "the management cluster is restored to before the join", early: true, strike: restoreManagement},
		{name: "the backup lacks the ScheduledMachine", early: true, strike: restoreWithout, repair: create},
	}, slices.Concat(outages(), sharedCauses(), fleetCauses())...)
}

// outages are the incidents in which a request cannot be handled.
func outages() []incident {
	start := func(w *sim.World) { w.StartController(sim.Flags{}) }
	return []incident{
		{name: "the controller is down", strike: func(_ *testing.T, w *sim.World, _ []*sim.Host) { w.StopController() }, restore: start},
		{
			name:    "the management cluster is down, with the child's API server",
			strike:  func(_ *testing.T, w *sim.World, _ []*sim.Host) { w.StopController(); w.ChildDown() },
			restore: func(w *sim.World) { w.ChildUp(); start(w) },
		},
		incident{name: "the office's uplink is down"}.with(sim.NoNetwork),
		incident{name: "a laptop sleeps, and wakes at home", strike: sleepFor(time.Hour, func(h *sim.Host) { h.Break(sim.NoNetwork) })}.with(sim.NoNetwork),
		{name: "the kubelet's certificate expires during a holiday", strike: sleepFor(48*time.Hour, (*sim.Host).ExpireCredential)},
	}
}

func sleepFor(d time.Duration, meanwhile func(*sim.Host)) func(*testing.T, *sim.World, []*sim.Host) {
	return func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		apply(t, w, do((*sim.Host).Sleep), hosts...)
		w.Pass(d)
		apply(t, w, do(meanwhile), hosts...)
		apply(t, w, do((*sim.Host).PowerOn), hosts...)
	}
}

func addBadEntries(h *sim.Host) {
	h.Edit(func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.KillIfCommands = append(sm.Spec.KillIfCommands, "kubelet")
		for i := range 200 {
			sm.Spec.KillIfCommands = append(sm.Spec.KillIfCommands, fmt.Sprint("tool-", i))
		}
	})
}

func removeInvalidEntry(h *sim.Host) {
	h.Edit(func(sm *v1beta1.ScheduledMachine) {
		sm.Spec.KillIfCommands = slices.DeleteFunc(sm.Spec.KillIfCommands, func(entry string) bool { return entry == "kubelet" })
	})
}

func leaveConfigMap(t *testing.T, w *sim.World, h *sim.Host) {
	require.NoError(t, w.Child.Create(t.Context(), &corev1.ConfigMap{
		Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(h.Name),
		Labels: map[string]string{reclaim.LabelProjectedBy: "lost", v1beta1.ScheduledMachineLabel: h.Name},
		Data:   map[string]string{reclaim.ConfigKey: `match_commands = ["other"]`},
	}))
}

func addTwin(t *testing.T, w *sim.World, h *sim.Host) {
	require.NoError(t, w.Management.Create(t.Context(), sim.NewScheduledMachine(h.Name+"-twin", sim.Address(h.Name))))
}

func deleteTwin(t *testing.T, w *sim.World, h *sim.Host) {
	require.NoError(t, w.Management.Delete(t.Context(), sim.NewScheduledMachine(h.Name+"-twin")))
}

func restoreChild(_ *testing.T, w *sim.World, _ []*sim.Host) {
	restore := w.BackUpChild()
	w.Pass(time.Hour)
	restore()
}

// restoreManagement restores a backup in which the schedule is closed for three hours.
func restoreManagement(_ *testing.T, w *sim.World, hosts []*sim.Host) {
	lend := func(hours string) {
		for _, h := range hosts {
			h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.HoursOfDay = []string{hours} })
		}
	}
	lend("22-18")
	w.Pass(time.Minute)
	restore := w.BackUpManagement()
	lend("0-23")
	w.Pass(time.Hour)
	restore()
}

// restoreWithout restores a backup that has only the ScheduledMachine of another host.
func restoreWithout(t *testing.T, w *sim.World, hosts []*sim.Host) {
	for _, h := range hosts {
		require.NoError(t, w.Management.Delete(t.Context(), h.SM()))
	}
	w.Lent("older")
	restore := w.BackUpManagement()
	apply(t, w, create, hosts...)
	awaitLent(w, hosts, 10*time.Minute)
	restore()
}

func create(_ *testing.T, w *sim.World, h *sim.Host) { w.Add(h.Name) }

func cutPower(_ *testing.T, w *sim.World, h *sim.Host) {
	w.At(time.Now().Add(time.Second), h.PowerOff)
	w.At(time.Now().Add(5*time.Minute), func() {
		h.PowerOn()
		h.Start(sim.Program)
	})
}

func expireToken(_ *testing.T, w *sim.World, h *sim.Host) {
	h.Break(sim.TokenExpired)
	w.At(time.Now().Add(5*time.Minute), func() { h.Repair(sim.TokenExpired) }) // the next Machine has a new one
}
