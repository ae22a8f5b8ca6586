package manager

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// slowReader answers with its name after a delay.
type slowReader struct {
	client.Reader
	name  string
	delay time.Duration
}

func (r *slowReader) Get(ctx context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	select {
	case <-time.After(r.delay):
		object.SetName(r.name)
	case <-ctx.Done():
	}
	return ctx.Err()
}

func TestLatest_WaitsOnceForAStalledWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cache := &slowReader{name: "cache", delay: time.Hour}
		l := &latest{Reader: &slowReader{name: "live"}, consistent: cache}
		read := func() string {
			sm, start := &v1beta1.ScheduledMachine{}, time.Now()
			require.NoError(t, l.Get(t.Context(), client.ObjectKey{}, sm))
			return sm.Name + " after " + time.Since(start).String()
		}
		require.Equal(t, "live after 5s", read())
		require.Equal(t, "live after 0s", read())
		cache.delay = 3 * time.Second // a busy API server
		synctest.Sleep(stalledInterval)
		require.Equal(t, "cache after 3s", read())
	})
}
