package systemd_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/installer"
	"5spot.finos.org/node-reclaim/agent/installer/systemd"
	"5spot.finos.org/node-reclaim/agent/installer/systemd/systemdtest"
	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

const (
	unit        = "sleeper.service"
	unitText    = "[Service]\nExecStart=/bin/sleep 600\n[Install]\nWantedBy=multi-user.target\n"
	waitTimeout = time.Minute
	poll        = 20 * time.Millisecond
)

func TestSystemd_OnARealHost(t *testing.T) {
	if proctest.InSubprocess() {
		s := systemd.At("/", unit)
		about, err := s.About(t.Context())
		require.NoError(t, err)
		require.GreaterOrEqual(t, about.Version, 247)
		require.NotEmpty(t, about.Architecture)
		livesALife(t, "/", s)
		require.False(t, s.Active(t.Context()))
		require.True(t, systemd.At("/", "systemd-journald.service").Active(t.Context()))
		return
	}
	slow.Test(t, "boots a host with systemd")
	n := systemdnode.Boot(t, systemdnode.Options{Name: "manager"})
	t.Log(n.RunTest(t.Name()))
}

func TestSystemd_FakeBehavesLikeSystemd(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "etc/systemd/system"), 0o755))
	livesALife(t, root, systemdtest.New(root, unit, clock.RealClock{}))
}

// livesALife checks the behaviour that the installer relies on.
func livesALife(t *testing.T, root string, s installer.Systemd) {
	ctx := t.Context()
	path := filepath.Join(root, "etc/systemd/system", unit)
	state := func() systemd.Unit {
		t.Helper()
		u, err := s.Unit(ctx)
		require.NoError(t, err)
		return u
	}
	await := func(active string) systemd.Unit {
		t.Helper()
		require.Eventually(t, func() bool { return state().Active == active }, waitTimeout, poll, "want %s", active)
		return state()
	}
	u := state()
	require.Equal(t, "not-found", u.Load)
	require.True(t, u.Down())
	require.False(t, u.Enabled)
	for _, nothing := range []func(context.Context) error{s.Stop, s.Disable, s.ResetFailed, s.Reload} {
		require.NoError(t, nothing(ctx), "what is not there is stopped, disabled and reset")
	}

	require.NoError(t, os.WriteFile(path, []byte(unitText), 0o644))
	require.NoError(t, s.Enable(ctx))
	require.NoError(t, s.Enable(ctx), "once more")
	require.NoError(t, s.Reload(ctx))
	u = state()
	require.Equal(t, "loaded", u.Load)
	require.Equal(t, "/etc/systemd/system/"+unit, u.Path)
	require.True(t, u.Enabled)
	require.True(t, u.Since.IsZero())

	require.NoError(t, s.Start(ctx))
	first := await("active")
	require.WithinDuration(t, time.Now(), first.Since, waitTimeout)
	require.NoError(t, s.Restart(ctx))
	require.Eventually(t, func() bool { return state().Active == "active" && state().Since.After(first.Since) }, waitTimeout, poll)

	require.NoError(t, os.WriteFile(path, []byte(unitText+"# more\n"), 0o644))
	require.Eventually(t, func() bool { return state().Outdated }, waitTimeout, poll)
	require.NoError(t, s.Reload(ctx))
	require.False(t, state().Outdated)

	require.NoError(t, s.Stop(ctx))
	require.True(t, state().Down())
	require.NoError(t, s.Disable(ctx))
	require.False(t, state().Enabled)
	require.NoError(t, os.Remove(path))
	require.NoError(t, s.Reload(ctx))
	require.NoError(t, s.ResetFailed(ctx))
	require.Equal(t, "not-found", state().Load)

	require.NoError(t, os.Symlink("/dev/null", path))
	require.NoError(t, s.Reload(ctx))
	require.True(t, state().Masked())
	require.Error(t, s.Start(ctx))
	require.NoError(t, s.Stop(ctx))
	require.NoError(t, s.Disable(ctx))
}

func TestSystemd_WithoutSystemd(t *testing.T) {
	_, err := systemd.At(t.TempDir(), unit).About(t.Context())
	require.ErrorIs(t, err, systemd.ErrNotBooted)
}

// A frozen systemd accepts the connection and does not answer. So does another program that listens
// on its socket.
func TestSystemd_TimesOut(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "run/systemd/system"), 0o755))
	l, err := net.Listen("unix", filepath.Join(root, "run/systemd/private"))
	require.NoError(t, err)
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	_, err = systemd.At(root, unit).About(ctx)
	require.ErrorIs(t, err, context.DeadlineExceeded)
}
