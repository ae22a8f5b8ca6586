package sdnotify

import (
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	testclock "k8s.io/utils/clock/testing"
)

// socket is a fake notification socket of systemd.
func socket(t *testing.T) func() string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notify")
	c, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	file, err := c.File()
	require.NoError(t, err)
	t.Cleanup(func() { _ = file.Close() })
	return func() string { // a datagram is in the queue when its sender returns
		buffer := make([]byte, 1024)
		n, _, err := syscall.Recvfrom(int(file.Fd()), buffer, syscall.MSG_DONTWAIT)
		if err != nil {
			return ""
		}
		return string(buffer[:n])
	}
}

func TestSystemd_Protocol(t *testing.T) {
	next := socket(t)
	s := New(testclock.NewFakePassiveClock(time.Now()), slog.Default())
	s.Ready()
	require.Equal(t, "READY=1", next())
	s.Status("armed; Node ws-1")
	require.Equal(t, "STATUS=armed; Node ws-1", next())
	s.Alive()
	require.Empty(t, next(), "no watchdog is configured")
}

func TestAlive_NotifiesThreeTimesPerTimeout(t *testing.T) {
	next := socket(t)
	t.Setenv("WATCHDOG_USEC", "9000000")
	clock := testclock.NewFakePassiveClock(time.Now())
	s := New(clock, slog.Default())
	s.Alive()
	require.Equal(t, "WATCHDOG=1", next())
	clock.SetTime(clock.Now().Add(2999 * time.Millisecond))
	s.Alive()
	require.Empty(t, next())
	clock.SetTime(clock.Now().Add(time.Millisecond))
	s.Alive()
	require.Equal(t, "WATCHDOG=1", next())
}

func TestSystemd_LogsOneFailureAndNoneOutsideSystemd(t *testing.T) {
	for path, failures := range map[string]int{"": 0, filepath.Join(t.TempDir(), "missing"): 1} {
		t.Setenv("NOTIFY_SOCKET", path)
		var log strings.Builder
		s := New(testclock.NewFakePassiveClock(time.Now()), slog.New(slog.NewTextHandler(&log, nil)))
		s.Ready()
		s.Status("armed")
		require.Equal(t, failures, strings.Count(log.String(), "sd_notify failed"), path)
	}
}
