package reclaimer

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestState_IsRenewedOnlyWhileArmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		writesIn := func(d time.Duration) int {
			synctest.Wait()
			before := len(a.patches)
			for range d / time.Second {
				synctest.Sleep(time.Second)
				a.turn()
			}
			synctest.Wait()
			return len(a.patches) - before
		}
		require.Equal(t, 3, writesIn(15*time.Minute))
		require.Contains(t, a.annotation(reclaim.AnnotationAgentState), time.Now().UTC().Format(time.RFC3339))
		require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"slowRenewal":true`)
		a.config <- config.Snapshot{Config: javaConfig.Config, Present: true, Own: true}
		require.Equal(t, 10, writesIn(10*reclaim.RenewInterval))
		require.NotContains(t, a.annotation(reclaim.AnnotationAgentState), "slowRenewal")
		a.config <- config.Snapshot{}
		require.Zero(t, writesIn(10*reclaim.RenewInterval))
	})
}

func TestState_IsRenewedAfterTheClockIsSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.clock.offset.Store(int64(-time.Hour))
		synctest.Sleep(reclaim.SlowRenewInterval)
		a.turn()
		synctest.Wait()
		require.Contains(t, a.annotation(reclaim.AnnotationAgentState), a.clock.Now().UTC().Format(time.RFC3339))
	})
}

func TestState_ReportsAnOwnList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := armed(t)
		a.config <- config.Snapshot{Config: javaConfig.Config, Present: true, Own: true}
		synctest.Wait()
		require.Contains(t, a.annotation(reclaim.AnnotationAgentState), `"ownList":true`)
	})
}
