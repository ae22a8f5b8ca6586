package hostprobe

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// useUp takes probes until one is refused. It returns their number, and the delay of the refusal.
func useUp(l *Limiter, namespace, address string, purpose Purpose) (count int, delay time.Duration) {
	for ; count < 100; count++ {
		if limit, ok := errors.AsType[*LimitError](l.take(namespace, address, purpose)); ok {
			return count, limit.Delay
		}
	}
	return count, 0
}

func TestLimiter_KeepsProbesForMoreUrgentPurposes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		for _, tt := range []struct {
			purpose Purpose
			want    int
		}{{Routine, 4}, {Departure, 1}, {Emergency, 1}} {
			count, delay := useUp(&l, "a", "ws-1:22", tt.purpose)
			require.Equal(t, tt.want, count)
			require.Equal(t, 15*time.Second, delay)
		}
	})
}

func TestHosts_WithoutAPurposeLeaveTheReservedProbes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		useUp(&l, "a", "ws-1:22", Hosts{}.purpose)
		require.NoError(t, l.take("a", "ws-1:22", Departure))
		require.NoError(t, l.take("a", "ws-1:22", Emergency))
	})
}

func TestLimiter_AllowsTenProbesInAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		total := 0
		for start := time.Now(); time.Since(start) <= time.Minute; {
			count, delay := useUp(&l, "a", "ws-1:22", Emergency)
			require.Positive(t, count, "the delay was too short")
			total += count
			synctest.Sleep(delay)
		}
		require.Equal(t, 10, total)
	})
}

func TestLimiter_HasOneBucketForEachHostOfATenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limiter
		useUp(&l, "a", "ws-1:22", Emergency)
		require.Error(t, l.take("a", "WS-1.:22", Emergency))
		require.NoError(t, l.take("a", "ws-2:22", Routine))
		require.NoError(t, l.take("b", "ws-1:22", Routine))
		synctest.Sleep(2 * time.Minute)
		require.NoError(t, l.take("a", "ws-3:22", Routine))
		require.Len(t, l.fullAt, 1, "full buckets are removed")
	})
}
