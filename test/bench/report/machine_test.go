package report

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

func TestAwaitIdle_WaitsForLoadAndCPU(t *testing.T) {
	dir := t.TempDir()
	proc, err := procfs.NewFS(dir)
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		set := func(load float64, busySeconds int) {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "loadavg"), fmt.Appendf(nil, "%.2f 9 9 1/1 1\n", load), 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(dir, "stat"), fmt.Appendf(nil, "cpu %d 0 0 0 0 0 0 0 0 0\n", 100*busySeconds), 0o600))
		}
		set(3, 1000)
		require.ErrorIs(t, awaitIdle(t.Context(), proc), context.DeadlineExceeded)

		set(0.1, 1000)
		began, done := time.Now(), make(chan error)
		go func() { done <- awaitIdle(t.Context(), proc) }()
		synctest.Wait()
		set(0.1, 1005) // one CPU is busy during the first interval
		require.NoError(t, <-done)
		require.Equal(t, 2*idleInterval, time.Since(began))
	})
}
