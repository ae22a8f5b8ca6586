package desk

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"time"

	"github.com/godbus/dbus/v5"

	"5spot.finos.org/node-reclaim/agent/latest"
)

// retryInterval is the time between two attempts while the bus or logind does not answer, and between
// two reads while only a session keeps a lent host from taking the lock.
const retryInterval = 30 * time.Second

// Watcher follows the signals of logind, and holds the inhibitor lock. It logs no change of the
// Presence, so that the journal has no history of it.
type Watcher struct {
	host    Host
	log     *slog.Logger
	changes latest.Value[Presence]
	lends   latest.Value[bool]
	after   func(time.Duration) <-chan time.Time

	// Only the goroutine of Run uses these fields.
	presence Presence
	lent     bool
	lock     *os.File
	// warned is true once a failure to get the lock was logged.
	warned bool
}

// NewWatcher returns a Watcher. Call Run to start it.
func NewWatcher(host Host, log *slog.Logger) *Watcher {
	return &Watcher{host: host, log: log, changes: latest.New[Presence](), lends: latest.New[bool](), after: time.After}
}

// Changes delivers the Presence soon after Run starts, and then each change.
func (w *Watcher) Changes() <-chan Presence { return w.changes.C() }

// SetLent sets whether the host works for its cluster. It never blocks.
func (w *Watcher) SetLent(lent bool) { w.lends.Put(lent) }

// Run runs until ctx ends.
func (w *Watcher) Run(ctx context.Context) {
	for {
		err := w.follow(ctx)
		w.release()
		if ctx.Err() != nil {
			return
		}
		w.publish(unknown(err))
		select {
		case <-ctx.Done():
			return
		case <-w.after(retryInterval):
		}
	}
}

// follow reads all sessions after each signal, until the connection ends.
func (w *Watcher) follow(ctx context.Context) error {
	bus, err := w.host.connect(ctx)
	if err != nil {
		return err
	}
	defer bus.Close()
	signals, err := subscribe(ctx, bus)
	if err != nil {
		return err
	}
	for {
		p := w.host.read(ctx, bus)
		if ctx.Err() != nil { // otherwise stopping the agent would look like the failure of logind
			return ctx.Err()
		}
		w.publish(p)
		w.inhibit(ctx, bus)
		if !w.await(signals) {
			return errors.New("the connection to the system bus has ended")
		}
	}
}

// subscribe returns the signals of logind, those about its start and end, and those of UPower,
// after which the power supplies are read again.
func subscribe(ctx context.Context, bus *dbus.Conn) (<-chan *dbus.Signal, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	signals := make(chan *dbus.Signal, 64)
	bus.Signal(signals)
	return signals, errors.Join(
		bus.AddMatchSignalContext(ctx, dbus.WithMatchSender(logind)),
		bus.AddMatchSignalContext(ctx, dbus.WithMatchSender("org.freedesktop.DBus"), dbus.WithMatchArg(0, logind)),
		bus.AddMatchSignalContext(ctx, dbus.WithMatchSender("org.freedesktop.UPower")))
}

// await waits for a reason to read again. It returns false when the connection has ended.
func (w *Watcher) await(signals <-chan *dbus.Signal) bool {
	var retry <-chan time.Time
	// logind sends no signal for a logout that leaves a process.
	awaitsLogout := w.lent && !w.presence.Away && !w.presence.HasBattery
	if w.presence.State == Unknown || awaitsLogout {
		retry = w.after(retryInterval)
	}
	select {
	case <-retry:
	case w.lent = <-w.lends.C():
	case _, open := <-signals:
		for range len(signals) {
			<-signals
		}
		return open
	}
	return true
}

func (w *Watcher) publish(p Presence) {
	if p != w.presence {
		w.presence = p
		w.changes.Put(p)
	}
}

// inhibit takes or releases the lock. It does not block "idle", because KDE would then not lock
// the screen. logind refuses the lock while the host suspends, and sends a signal when it resumes.
func (w *Watcher) inhibit(ctx context.Context, bus *dbus.Conn) {
	if !w.lent || !w.presence.StaysAwake() {
		w.release()
		return
	}
	if w.lock != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var fd dbus.UnixFD
	err := bus.Object(logind, logindPath).CallWithContext(ctx, logind+".Manager.Inhibit", 0,
		"sleep", "5-Spot", "This machine is lent to a cluster. Unlock it to suspend it.", "block").Store(&fd)
	if err == nil {
		w.lock = os.NewFile(uintptr(fd), "inhibitor lock")
	} else if !w.warned {
		w.warned = true
		w.log.Warn("logind refused the inhibitor lock, the machine may suspend while it is lent", "error", err)
	}
}

func (w *Watcher) release() {
	if w.lock != nil {
		_ = w.lock.Close() // the descriptor is released anyway
		w.lock = nil
	}
}
