package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim"
)

// unprotectedLimit is how long pods run after the agent is lost: until a renewal is missed, and ten
// minutes more.
const unprotectedLimit = 17 * time.Minute

// fleetCauses are the incidents in which the state of some machines could mislead the repair of others.
func fleetCauses() []incident {
	return []incident{
		blockedAgent("the agent is uninstalled or blocked everywhere, and the owners come 17 minutes later", unprotectedLimit, 0),
		blockedAgent("the agent is uninstalled or blocked everywhere, and the owners come at once", 0, unprotectedLimit),
		goHomeTogether(),
		newCA("a new CA, and the first host is in use", func(_ *sim.World, h *sim.Host) { h.Start(sim.Program) }),
		newCA("a new CA, and the first host is broken", func(_ *sim.World, h *sim.Host) { h.Break(sim.NotReady) }),
		newCA("a new CA, and the first host has just been replaced", func(w *sim.World, h *sim.Host) {
			h.Break(sim.NotReady)
			w.Pass(17 * time.Minute)
		}),
		smallCluster("one machine, and the registry is down for 24 hours", 1),
		smallCluster("two machines, and the registry is down for 24 hours", 2),
		{name: "hosts with `wakeOnLAN` go off before they register", early: true, strike: offBeforeRegistration},
		{name: "hosts with `wakeOnLAN` are off, and their Nodes are deleted", strike: deleteNodesWhileOff},
		heldTwice(),
	}
}

// blockedAgent leaves the hosts without agent and guard, so that only the controller ends their pods.
func blockedAgent(name string, lead, beside time.Duration) incident {
	return incident{name: name, early: true, besideLimit: beside, strike: func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		loseAgents(t, w, hosts, hosts)
		w.Pass(lead)
	}}.with(sim.AgentDead)
}

func loseAgents(t *testing.T, w *sim.World, all, broken []*sim.Host) {
	apply(t, w, do(func(h *sim.Host) { h.Break(sim.NoGuard) }), broken...)
	awaitLent(w, all, 10*time.Minute)
	apply(t, w, do(func(h *sim.Host) { h.Break(sim.AgentDead) }), broken...)
}

func goHomeTogether() incident {
	strike := func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		loseAgents(t, w, hosts, hosts[:2])
		for _, h := range hosts[2:] {
			h.PowerOff()
			w.Pass(2 * time.Minute)
		}
		w.Pass(time.Hour)
		for _, h := range hosts {
			require.Empty(t, h.Pods(), h.Name)
			h.PowerOn()
		}
	}
	return incident{
		name: "three owners go home within four minutes, and the other two hosts lose their agents", early: true, strike: strike,
		repair: do(func(h *sim.Host) { h.Repair(sim.AgentDead) }),
	}
}

// newCA fails the run unless the hosts without a trouble of their own are lent again within two hours.
func newCA(name string, trouble func(*sim.World, *sim.Host)) incident {
	strike := func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		trouble(w, hosts[0])
		apply(t, w, do((*sim.Host).RevokeCredential), hosts...)
		w.Pass(10 * time.Minute)
		awaitLent(w, hosts[1:], 2*time.Hour)
	}
	return incident{name: name, strike: strike, repair: do(func(h *sim.Host) { h.Repair(sim.NotReady) })}
}

func smallCluster(name string, size int) incident {
	return incident{name: name, size: size, early: true, strike: loseRegistry}.with(sim.NoAgentImage)
}

func offBeforeRegistration(t *testing.T, w *sim.World, hosts []*sim.Host) {
	apply(t, w, do(func(h *sim.Host) { h.Edit(sim.WakeOnLAN) }), hosts...)
	apply(t, w, breakFor(sim.NoRegistration, 3*time.Minute), hosts...)
	w.Pass(2 * time.Minute)
	apply(t, w, do((*sim.Host).PowerOff), hosts...)
	awaitLent(w, hosts, 2*time.Hour)
}

func deleteNodesWhileOff(t *testing.T, w *sim.World, hosts []*sim.Host) {
	for _, h := range hosts {
		h.Edit(sim.WakeOnLAN)
		h.PowerOff()
		require.NoError(t, w.Child.Delete(t.Context(), h.Node()))
	}
	w.Pass(time.Minute)
	awaitLent(w, hosts, 2*time.Hour)
}

// heldTwice fails the run if a host gets packets while one of its two ScheduledMachines holds it.
func heldTwice() incident {
	strike := func(t *testing.T, w *sim.World, hosts []*sim.Host) {
		h := hosts[0]
		h.Edit(sim.WakeOnLAN)
		second := sim.NewScheduledMachine("second", sim.Address(h.Name))
		second.Spec.WakeOnLAN = h.SM().Spec.WakeOnLAN
		require.NoError(t, w.Management.Create(t.Context(), second))
		h.Start(sim.Program)
		w.Pass(time.Minute)
		h.PowerOff()
		w.Pass(25 * time.Minute)
		require.Empty(t, h.Packets())
		require.NoError(t, w.Management.Delete(t.Context(), second))
		awaitLent(w, hosts, time.Hour)
	}
	return incident{name: "a held host is off, and has a second ScheduledMachine with `wakeOnLAN`", strike: strike}
}
