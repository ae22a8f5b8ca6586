package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/sim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/check"
)

// Deadlines only expire between two changes of a machine, so a look before each change misses no error.
func TestMonth_OrdinaryWeeksHaveNoErrorAndNoAlert(t *testing.T) {
	slow.Test(t, "simulates four weeks")
	for name, o := range map[string]options{
		"as installed":          {days: 14},
		"owners switch off":     {days: 7, office: office{offAfter: 5 * time.Minute}},
		"Wake-on-LAN and locks": {days: 7, office: office{suspendAfter: 20 * time.Minute, neverClose: 0.4}, wake: true, whileLocked: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o.Seed, o.machines = 1, 5
			looks := 0
			o.inspect = func(h *sim.Host) {
				looks++
				report, m := check.Machine(h.SM(), time.Now()), metrics.MachineOf(&h.SM().Status)
				alert := m.Blocked != "" || m.Unarmed || m.Broken || m.Outage || m.Unresolved || m.WakeFailed
				if red := alert || report.Level == check.Error; red && !t.Failed() {
					t.Errorf("%s at %s: check reports %v, and the metrics have %+v", h.Name, time.Now(), report, m)
				}
			}
			require.Positive(t, simulate(t, o).Joins)
			require.Positive(t, looks)
		})
	}
}
