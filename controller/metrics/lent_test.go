package metrics_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/controller/metrics"
)

func TestLentCoreSeconds_CountsOnTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry, leader := prometheus.NewRegistry(), false
		require.NoError(t, metrics.RegisterState(registry, metrics.Sources{
			Machines: func() []metrics.Machine { return []metrics.Machine{{LentCores: 8}, {LentCores: 1.5}, {}} },
			Children: func() (int, int) { return 1, 0 }, Leader: func() bool { return leader },
		}))
		after := func(d time.Duration) float64 {
			synctest.Sleep(d)
			return sums(t, registry, "fivespot_lent_core_seconds_total")[""]
		}
		require.Zero(t, after(time.Minute))
		leader = true
		require.InDelta(t, 9.5*60, after(time.Minute), 0)
		require.InDelta(t, 9.5*360, after(24*time.Hour), 0, "a gap counts for five minutes")
	})
}
