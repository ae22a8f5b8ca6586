package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestMonth_NoPodsOnceTheInstallerIsDeleted(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	t.Parallel()
	o := options{Seed: 1, Start: sim.Monday().Truncate(24 * time.Hour), machines: 5, days: days}
	if testing.Short() {
		o.days = 3
	}
	m := &month{options: o, owners: map[*sim.Host]*owner{}, report: report{Out: map[string]int{}, Unused: map[v1beta1.Phase]time.Duration{}}}
	o.Observer = m
	sim.Run(t, o.Options, func(t *testing.T, w *sim.World) {
		m.w = w
		m.populate()
		m.turn()
		containers := func() (n int) {
			for _, h := range m.hosts {
				if h.On() { // those of a sleeping host do not run
					n += h.Containers()
				}
			}
			return n
		}
		w.Pass(23 * time.Hour)
		require.Positive(t, containers())
		w.DeleteInstaller(m.hosts...)
		w.Pass(repair.AgentTimeout + 10*time.Second)
		for time.Since(o.Start) < time.Duration(o.days)*24*time.Hour {
			require.Zero(t, containers(), "pods run without an agent")
			w.Pass(5 * time.Minute)
		}
		require.Empty(t, w.Violations())
	})
}
