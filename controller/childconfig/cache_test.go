package childconfig

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// numbering is a child cluster in which the nth list of DaemonSets has n items.
type numbering struct {
	client.Client
	delay, lists atomic.Int64
}

func (c *numbering) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	if daemonSets, ok := list.(*appsv1.DaemonSetList); ok {
		daemonSets.Items = make([]appsv1.DaemonSet, c.lists.Add(1))
		<-time.After(time.Duration(c.delay.Load()))
	}
	return nil
}

// withCache provides a function that returns the number of the read that Get answers with, or 0 for ErrReading.
func withCache(t *testing.T, test func(t *testing.T, child *numbering, get func() int)) {
	synctest.Test(t, func(t *testing.T) {
		child, children, cache := &numbering{}, childcluster.NewFake(), &Cache{}
		children.Connect(childcluster.ClusterKey{}, nil, child)
		connection, err := children.Get(childcluster.ClusterKey{})
		require.NoError(t, err)
		test(t, child, func() int {
			start := time.Now()
			reading := cache.Get(t.Context(), Query{Child: connection})
			require.LessOrEqual(t, time.Since(start), 250*time.Millisecond)
			if len(reading.Settings.DaemonSets) == 0 {
				require.ErrorIs(t, reading.SettingsErr, childcluster.ErrReading)
				require.ErrorIs(t, reading.Protection.PolicyErr, childcluster.ErrReading)
			}
			return len(reading.Settings.DaemonSets)
		})
		synctest.Sleep(time.Minute)
		require.Empty(t, cache.entries, "an unused entry keeps its connection in memory")
	})
}

func TestCache_FastReadReplacesTheAnswerAfterFiveSeconds(t *testing.T) {
	withCache(t, func(t *testing.T, child *numbering, get func() int) {
		child.delay.Store(int64(100 * time.Millisecond))
		require.Equal(t, 1, get())
		synctest.Sleep(4 * time.Second)
		require.Equal(t, 1, get())
		synctest.Sleep(time.Second)
		require.Equal(t, 2, get())
	})
}

func TestCache_SlowReadIsSharedAndContinues(t *testing.T) {
	withCache(t, func(t *testing.T, child *numbering, get func() int) {
		child.delay.Store(int64(8 * time.Second))
		require.Zero(t, get())
		require.Zero(t, get())
		synctest.Sleep(8 * time.Second)
		require.Equal(t, 1, get())
		require.EqualValues(t, 1, child.lists.Load())
	})
}

func TestCache_AnswerExpiresDuringASlowRead(t *testing.T) {
	withCache(t, func(t *testing.T, child *numbering, get func() int) {
		require.Equal(t, 1, get())
		child.delay.Store(int64(8 * time.Second))
		synctest.Sleep(14 * time.Second)
		require.Equal(t, 1, get())
		synctest.Sleep(time.Second)
		require.Zero(t, get())
	})
}

func TestCache_AnswerOutlastsTheExpiryOfThePreviousOne(t *testing.T) {
	withCache(t, func(t *testing.T, _ *numbering, get func() int) {
		require.Equal(t, 1, get())
		synctest.Sleep(14 * time.Second)
		require.Equal(t, 2, get())
		synctest.Sleep(2 * time.Second)
		require.Equal(t, 2, get())
	})
}
