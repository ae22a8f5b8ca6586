package scheduledmachine

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// probesAgain reports whether the host is probed by the next reconcile, after change is applied to its
// scope. The reconcile before it has probed the host, and was the last of many that ended with err.
func probesAgain(t *testing.T, err error, change func(*scope)) bool {
	t.Helper()
	d := newFixture(t)
	d.reconcile()
	r, probes := d.reconciler, 0
	r.Hosts.Probe = func(context.Context, string) bool {
		probes++
		return true
	}
	r.recordFailure(d.name, failure.Series{Attempts: 10}, false)
	first, next := newScope(d.stored(), d.now), newScope(d.stored(), d.now)
	first.machine, next.machine = d.machine(), d.machine()
	require.NoError(t, r.askHost(t.Context(), first, true))
	require.Equal(t, 1, probes)
	r.keepProbe(first, err)
	change(next)
	require.NoError(t, r.askHost(t.Context(), next, true))
	return probes > 1
}

func TestKeptProbe_Expires(t *testing.T) {
	after := func(d time.Duration) func(*scope) { return func(s *scope) { s.now = s.after(d) } }
	for err, limit := range map[error]time.Duration{errStoring: hostprobe.Interval, errors.New("a webhook fails"): 10 * time.Second} {
		require.False(t, probesAgain(t, err, after(limit-time.Second)), err)
		require.True(t, probesAgain(t, err, after(limit)), err)
	}
}

func TestKeptProbe_ExpiresWhileTheChildIsRead(t *testing.T) {
	require.True(t, probesAgain(t, errStoring, func(s *scope) { s.now, s.rereading = s.after(hostprobe.Interval), true }))
}

// The provider may have set up another computer than the one that was probed.
func TestKeptProbe_IsNotUsedAfterTheHostIsSetUp(t *testing.T) {
	require.True(t, probesAgain(t, errStoring, func(s *scope) {
		require.NoError(t, unstructured.SetNestedField(s.machine.Object, "remote-machine://10.0.0.1:22", "spec", "providerID"))
	}))
}
