package watch

import (
	"context"
	"fmt"
	"sync"
	"time"

	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/process"
)

const (
	// SlowSweepInterval is the interval between two sweeps in mode proc-connector.
	SlowSweepInterval = 20 * time.Second
	// partialSweepInterval is that interval while the arguments of some processes cannot be read.
	partialSweepInterval = 2 * time.Second
	// beatInterval is the interval between two calls of Beat. systemd's watchdog needs one in ten
	// seconds, and each costs a wake-up.
	beatInterval = 2 * time.Second
	// redialInterval is the least time between two attempts to open the feed.
	redialInterval = 30 * time.Second
	// lossInterval is the least time between a sweep and the next one after lost events. During a
	// burst of execs, events are lost continuously.
	lossInterval = 250 * time.Millisecond
	// execReadTimeout and sweepReadTimeout are half of the time limit for reading a process's
	// arguments. The limit of a sweep is shorter, because it may meet many processes that block.
	// The next sweep tries again.
	execReadTimeout  = 200 * time.Millisecond
	sweepReadTimeout = 50 * time.Millisecond
)

// loop is the state of a running Observer. Only the goroutine of Run uses its fields.
type loop struct {
	*Observer
	ctx   context.Context
	fs    *process.FS
	tasks sync.WaitGroup

	feed      feed
	sweep     sweep
	nextSweep clock.Timer
	nextDial  clock.Timer

	// blind is why other processes are hidden. partial is true while the arguments of some
	// processes cannot be read.
	blind     error
	partial   bool
	published Mode
	// loggedGone is the value of counters.gone that was last logged, at loggedGoneAt.
	loggedGone   uint64
	loggedGoneAt time.Time
}

// Run watches until the context ends, and then returns within 100 ms. It returns an error only if
// /proc cannot be opened.
func (o *Observer) Run(ctx context.Context) error {
	fs, err := process.Open(o.options.Root, o.options.Self)
	if err != nil {
		return fmt.Errorf("watching processes: %w", err)
	}
	ctx, cancel := context.WithCancel(ctx)
	l := &loop{Observer: o, ctx: ctx, fs: fs, feed: newFeed(), sweep: newSweep(), blind: fs.CheckVisible()}
	l.nextSweep, l.nextDial = o.idleTimer(), o.idleTimer()
	defer l.tasks.Wait()
	defer cancel()
	l.openFeed()
	l.run()
	return nil
}

// idleTimer returns a stopped timer.
func (o *Observer) idleTimer() clock.Timer {
	t := o.options.Clock.NewTimer(time.Hour)
	t.Stop()
	return t
}

func (l *loop) run() {
	ticker := l.options.Clock.NewTicker(beatInterval)
	defer ticker.Stop()
	for {
		l.options.Beat()
		l.report()
		l.reportGone()
		select {
		case <-l.ctx.Done():
			return
		case <-ticker.C():
		case <-l.aimed:
			l.retarget()
		case r := <-l.feed.opened:
			l.feedOpened(r)
		case r := <-l.feed.ended:
			l.feedEnded(r)
		case <-l.nextDial.C():
			l.openFeed()
		case <-l.feed.lost:
			l.eventsLost()
		case <-l.feed.unread:
			l.sweepAgain()
		case <-l.nextSweep.C():
			l.startSweep()
		case err := <-l.sweep.ended:
			l.sweepEnded(err)
		}
	}
}

// retarget applies a call of Arm, Change or Disarm.
func (l *loop) retarget() {
	if l.target() == nil {
		l.nextSweep.Stop()
		l.sweep.stop()
		l.closeFeed()
		return
	}
	l.openFeed()
	l.startSweep()
}

// goneLogInterval is the least time between two log lines about processes that could not be read.
const goneLogInterval = time.Hour

// reportGone logs that some processes had ended before they could be read. One of them may have
// been a program of the owner.
func (l *loop) reportGone() {
	gone, now := l.counters.gone.Load(), l.options.Clock.Now()
	if gone == l.loggedGone || now.Sub(l.loggedGoneAt) < goneLogInterval {
		return
	}
	l.loggedGone, l.loggedGoneAt = gone, now
	l.options.Log.Info("some processes ended before they could be read", "gone", gone, "execs", l.counters.execs.Load())
}

// report publishes a change of the detection mode.
func (l *loop) report() {
	mode := l.mode()
	if mode == l.published || mode.Name == "" {
		return
	}
	l.published = mode
	l.options.Log.Info("watching processes", "mode", mode.Name, "why", mode.Why)
	l.modes.Put(mode)
}

// mode returns the detection mode. Its name is empty until the mode is known.
func (l *loop) mode() Mode {
	switch {
	case l.blind != nil:
		return Mode{ModeBlind, l.blind.Error()}
	case l.options.Poll:
		return Mode{ModePoll, l.but("--poll is set")}
	case l.feed.up:
		return Mode{ModeConnector, l.but("")}
	case l.feed.fault != nil:
		return Mode{ModePoll, l.but(l.feed.fault.Error())}
	}
	return Mode{}
}

// but adds to the reason for a mode that some arguments cannot be read.
func (l *loop) but(why string) string {
	const unread = "the arguments of some processes cannot be read"
	switch {
	case !l.partial:
		return why
	case why == "":
		return unread
	}
	return why + "; " + unread
}
