package sim

import (
	"fmt"
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// JoinAmongRefusals returns how long willing hosts take to become Active, if they are due together
// with hosts whose owners have the program open. A join takes 40 s.
func JoinAmongRefusals(t *testing.T, willing, refusing int) (took time.Duration) {
	Run(t, Options{}, func(_ *testing.T, w *World) {
		var hosts []*Host
		for i := range willing + refusing {
			h := w.Add(fmt.Sprintf("ws-%03d", i))
			h.Capacity, h.SetUpTime = 0, 40*time.Second
			if i*willing%(willing+refusing) < willing { // evenly spread
				hosts = append(hosts, h)
			} else {
				h.Start(Program)
			}
		}
		took = w.Await("the willing hosts are Active", 12*time.Hour, func() bool {
			for len(hosts) > 0 && hosts[0].Phase() == v1beta1.PhaseActive {
				hosts = hosts[1:]
			}
			return len(hosts) == 0
		})
	})
	return took
}
