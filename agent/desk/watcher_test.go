package desk

import (
	"bufio"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"
	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// privateBus starts a message bus for one test, and returns its address.
func privateBus(t *testing.T) (address string, stop func()) {
	if _, err := exec.LookPath("dbus-daemon"); err != nil {
		require.Empty(t, os.Getenv("CI"), "dbus-daemon is missing")
		t.Skip("needs dbus-daemon")
	}
	// Without cgo, os/user would take the current user from $USER.
	if exec.Command("id", "-un").Run() != nil {
		require.Empty(t, os.Getenv("CI"), "the user has no passwd entry")
		t.Skip("needs a user with a passwd entry, because dbus-daemon rejects others")
	}
	dir := t.TempDir()
	systemdnode.WriteFiles(t, dir, map[string]string{"bus.conf": `<busconfig><listen>unix:tmpdir=` + os.TempDir() + `</listen>
<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy></busconfig>`})
	daemon := exec.Command("dbus-daemon", "--config-file", filepath.Join(dir, "bus.conf"), "--print-address")
	out, err := daemon.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, daemon.Start())
	stop = func() { _ = daemon.Process.Signal(syscall.SIGTERM); _ = daemon.Wait() }
	t.Cleanup(stop)
	address, err = bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	return strings.TrimSpace(address), stop
}

// fakeLogind has one graphical session, and one that has ended since it was listed.
type fakeLogind struct {
	bus             *dbus.Conn
	locked, closing atomic.Bool
	// locks delivers both ends of the pipe of each inhibitor lock.
	locks chan [2]*os.File
}

const sessionPath = logindPath + "/session/c1"

func startLogind(t *testing.T, host Host) *fakeLogind {
	bus, err := host.connect(t.Context())
	require.NoError(t, err)
	l := &fakeLogind{bus: bus, locks: make(chan [2]*os.File, 1)}
	type listed struct {
		ID         string
		UID        uint32
		User, Seat string
		Path       dbus.ObjectPath
	}
	require.NoError(t, bus.ExportMethodTable(map[string]any{
		"ListSessions": func() ([]listed, *dbus.Error) { return []listed{{Path: sessionPath + "0"}, {Path: sessionPath}}, nil },
		"Inhibit": func(what, _, _, mode string) (dbus.UnixFD, *dbus.Error) {
			r, w, err := os.Pipe()
			if err != nil || what != "sleep" || mode != "block" {
				return 0, &dbus.ErrMsgInvalidArg
			}
			fd := dbus.UnixFD(w.Fd())
			l.locks <- [2]*os.File{r, w}
			return fd, nil
		},
	}, logindPath, logind+".Manager"))
	for path, getAll := range map[dbus.ObjectPath]func(string) (map[string]any, *dbus.Error){
		sessionPath: func(string) (map[string]any, *dbus.Error) {
			state := map[bool]string{true: "closing", false: "active"}[l.closing.Load()]
			return map[string]any{"Name": "ada", "Class": "user", "Type": "wayland", "State": state, "LockedHint": l.locked.Load()}, nil
		},
		sessionPath + "0": func(string) (map[string]any, *dbus.Error) {
			return nil, dbus.NewError("org.freedesktop.DBus.Error.UnknownObject", nil)
		},
	} {
		require.NoError(t, bus.ExportMethodTable(map[string]any{"GetAll": getAll}, path, "org.freedesktop.DBus.Properties"))
	}
	for _, name := range []string{logind, "org.freedesktop.UPower"} {
		_, err = bus.RequestName(name, 0)
		require.NoError(t, err)
	}
	return l
}

func (l *fakeLogind) signal(t *testing.T, path dbus.ObjectPath) {
	require.NoError(t, l.bus.Emit(path, "org.freedesktop.DBus.Properties.PropertiesChanged"))
}

func receive[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(time.Minute):
		require.FailNow(t, "nothing came")
	}
	return value
}

func requireReleased(t *testing.T, lock [2]*os.File) {
	t.Helper()
	require.NoError(t, lock[1].Close())
	require.NoError(t, lock[0].SetReadDeadline(time.Now().Add(time.Minute)))
	_, err := lock[0].Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}

func run(t *testing.T, w *Watcher) {
	done := make(chan struct{})
	go func() { defer close(done); w.Run(t.Context()) }()
	t.Cleanup(func() { <-done })
}

func TestWatcher_TakesTheLockAfterALogoutWithoutASignal(t *testing.T) {
	address, _ := privateBus(t)
	host := Host{Root: t.TempDir(), Bus: address}
	l, w := startLogind(t, host), NewWatcher(host, slog.New(slog.DiscardHandler))
	w.after = func(time.Duration) <-chan time.Time {
		l.closing.Store(true)
		return time.After(0)
	}
	w.SetLent(true)
	run(t, w)
	receive(t, l.locks)
	require.Equal(t, Presence{State: NoSessions, Away: true}, receive(t, w.Changes()))
}

func TestWatcher_FollowsLogindAndInhibitsSleepWhileLentAndAway(t *testing.T) {
	address, stopBus := privateBus(t)
	host := Host{Root: t.TempDir(), Bus: address}
	w := NewWatcher(host, slog.New(slog.DiscardHandler))
	run(t, w)
	require.Contains(t, receive(t, w.Changes()).String(), "logind does not answer: listing the sessions")

	l := startLogind(t, host)
	require.Equal(t, Presence{State: Unlocked}, receive(t, w.Changes()))
	lock := func(locked bool) Presence {
		l.locked.Store(locked)
		l.signal(t, sessionPath)
		return receive(t, w.Changes())
	}
	require.Equal(t, Presence{State: Locked, Away: true}, lock(true))
	require.Equal(t, Unlocked, lock(false).State)
	require.Empty(t, l.locks, "the host is not lent")

	w.SetLent(true)
	lock(true)
	held := receive(t, l.locks)
	lock(false)
	requireReleased(t, held)

	lock(true)
	held = receive(t, l.locks)
	systemdnode.WriteFiles(t, host.Root, map[string]string{"sys/class/power_supply/BAT0/type": "Battery\n"})
	l.signal(t, "/org/freedesktop/UPower")
	require.Equal(t, Presence{State: Locked, Away: true, HasBattery: true}, receive(t, w.Changes()))
	requireReleased(t, held)

	stopBus()
	require.Equal(t, Unknown, receive(t, w.Changes()).State)
}

func TestHost_ReadsTheLoginAndThePowerSupplies(t *testing.T) {
	host := Host{Root: t.TempDir()}
	require.Equal(t, Unknown, host.Presence(t.Context()).State, "no bus")
	const supplies = "sys/class/power_supply/"
	systemdnode.WriteFiles(t, host.Root, map[string]string{
		recordPath:                "token /etc/k0s.token\nlogin deploy 10.0.0.1\nmachine ws-1\n",
		supplies + "mouse/status": "Discharging\n", supplies + "mouse/scope": "Device\n", supplies + "mouse/type": "Battery\n",
	})
	require.Equal(t, Login{"deploy", "10.0.0.1"}, host.provider())
	require.False(t, host.onBattery())
	require.False(t, host.hasBattery())
	systemdnode.WriteFiles(t, host.Root, map[string]string{supplies + "BAT0/status": "Discharging\n", supplies + "BAT0/type": "Battery\n"})
	require.True(t, host.onBattery())
	systemdnode.WriteFiles(t, host.Root, map[string]string{supplies + "AC/online": "1\n"})
	require.False(t, host.onBattery())
	require.True(t, host.hasBattery())
}
