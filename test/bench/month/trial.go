package main

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const (
	// besideLimit is how long containers may run beside a listed program after an incident.
	besideLimit = time.Minute
	// repairDelay is when the owners close the program, and an administrator ends the cause.
	repairDelay = 2 * time.Hour
	// returnLimit is more than the backoff between two joins can have grown to.
	returnLimit = 2 * repairDelay
)

// outcome is the worst that an incident did to a host.
type outcome struct {
	// beside is how long containers ran beside the program, back how long after repairDelay the
	// machine was lent again.
	beside, back time.Duration
	joins        int
}

// try runs an incident on hosts whose owners start the program after different delays, and on one
// whose owner stays away.
func (i incident) try(t *testing.T) (worst outcome) {
	delays := []time.Duration{time.Second, time.Minute, 6 * time.Minute, 40 * time.Minute}
	sim.Run(t, sim.Options{}, func(t *testing.T, w *sim.World) {
		w.Allow(sim.RuleOwnerFirst) // the limit is longer here
		hosts := addHosts(w, cmp.Or(i.size, len(delays)+1))
		i.begin(t, w, hosts)
		for n, delay := range delays[:len(hosts)-1] {
			w.At(time.Now().Add(delay), func() {
				hosts[n].Start(sim.Program)
				apply(t, w, i.atStart, hosts[n])
			})
		}
		w.Pass(repairDelay)
		apply(t, w, do(func(h *sim.Host) { h.Close(sim.Program) }), hosts...)
		if i.restore != nil {
			i.restore(w)
		}
		apply(t, w, i.repair, hosts...)
		worst.back = awaitLent(w, hosts, returnLimit)
		for _, h := range hosts {
			worst.beside, worst.joins = max(worst.beside, h.Beside()), max(worst.joins, h.Joins())
			require.LessOrEqual(t, h.Beside(), cmp.Or(i.besideLimit, besideLimit), "containers ran beside the program:\n%s", w.Story(h.Name))
		}
	})
	return worst
}

func (i incident) begin(t *testing.T, w *sim.World, hosts []*sim.Host) {
	if !i.early {
		awaitLent(w, hosts, 10*time.Minute)
		w.Pass(time.Minute)
	}
	if i.strike != nil {
		i.strike(t, w, hosts)
	}
	apply(t, w, i.each, hosts...)
}

func apply(t *testing.T, w *sim.World, s step, hosts ...*sim.Host) {
	for _, h := range hosts {
		if s != nil {
			s(t, w, h)
		}
	}
}

func addHosts(w *sim.World, count int) []*sim.Host {
	hosts := make([]*sim.Host, count)
	for n := range hosts {
		hosts[n] = w.Add(fmt.Sprintf("ws-%02d", n+1), func(sm *v1beta1.ScheduledMachine) { sm.Spec.ReturnAfter = "30m" })
	}
	return hosts
}

func lent(h *sim.Host) bool {
	return h.Phase() == v1beta1.PhaseActive && h.Armed() && h.Schedulable() && h.Containers() > 0
}

// awaitLent returns how long it takes until every host was lent.
func awaitLent(w *sim.World, hosts []*sim.Host, limit time.Duration) (took time.Duration) {
	for _, h := range hosts {
		took += w.Await(h.Name+" is lent", limit-took, func() bool { return lent(h) })
	}
	return took
}
