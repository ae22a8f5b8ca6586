package watch

import (
	"context"
	"errors"
	"runtime"
	"time"

	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/agent/procevents"
)

// feed is the loop's state of the subscription to process events.
type feed struct {
	// stop ends the goroutine that opens or reads the feed. It is nil if there is none.
	stop context.CancelFunc
	// up is true while the feed is open. fault is why it is not.
	up    bool
	fault error
	// diedAt is when the feed last ended with an error. lossLoggedAt is when lost events were last
	// logged.
	diedAt, lossLoggedAt time.Time

	opened, ended chan feedResult
	// lost is set when events were lost, and unread when the arguments of a process were not read.
	lost, unread chan struct{}
}

// feedResult is the result of opening or reading a feed. It is ignored if ctx has ended, because
// the loop has then closed that feed.
type feedResult struct {
	ctx  context.Context
	feed Feed
	err  error
}

func newFeed() feed {
	return feed{opened: make(chan feedResult), ended: make(chan feedResult), lost: make(chan struct{}, 1), unread: make(chan struct{}, 1)}
}

// openFeed opens the feed in a goroutine, unless it is open or being opened.
func (l *loop) openFeed() {
	if l.options.Poll || l.feed.stop != nil {
		return
	}
	l.nextDial.Stop()
	ctx, cancel := context.WithCancel(l.ctx)
	l.feed.stop = cancel
	l.tasks.Go(func() {
		f, err := l.options.Dial(ctx)
		if err == nil {
			context.AfterFunc(ctx, func() { _ = f.Close() })
		}
		send(l.feed.opened, feedResult{ctx, f, err})
	})
}

// send sends a result to the loop, unless its feed was closed.
func send(to chan<- feedResult, r feedResult) {
	select {
	case to <- r:
	case <-r.ctx.Done():
	}
}

// feedOpened starts reading the feed. A sweep finds the programs that were started before.
func (l *loop) feedOpened(r feedResult) {
	switch {
	case r.ctx.Err() != nil:
		return
	case r.err != nil:
		l.closeFeed()
		l.feedFailed(r.err)
		return
	}
	l.feed.up = true
	l.tasks.Go(func() { send(l.feed.ended, feedResult{ctx: r.ctx, err: l.read(r.ctx, r.feed)}) })
	l.startSweep()
}

// feedEnded opens the feed again after an error. If that happens repeatedly, it waits for
// redialInterval.
func (l *loop) feedEnded(r feedResult) {
	if r.ctx.Err() != nil {
		return
	}
	l.counters.died.Add(1)
	l.options.Log.Warn("process event subscription ended, renewing it", "error", r.err)
	l.closeFeed()
	before := l.feed.diedAt
	l.feed.diedAt = l.options.Clock.Now()
	if l.feed.diedAt.Sub(before) < redialInterval {
		l.feedFailed(r.err)
		return
	}
	l.openFeed()
}

// feedFailed falls back to polling.
func (l *loop) feedFailed(err error) {
	l.feed.up, l.feed.fault = false, err
	l.nextDial.Reset(redialInterval)
	l.startSweep()
}

func (l *loop) closeFeed() {
	l.nextDial.Stop()
	if l.feed.stop != nil {
		l.feed.stop()
		l.feed.stop = nil
	}
}

// read checks every process that the feed reports, until the feed ends.
func (l *loop) read(ctx context.Context, f Feed) error {
	r := l.newReader(execReadTimeout)
	defer r.Close()
	for {
		event, err := f.Next()
		switch {
		case errors.Is(err, procevents.ErrOverflow):
			l.counters.overflows.Add(1)
			poke(l.feed.lost)
		case err != nil:
			return err
		default:
			l.check(ctx, r, event)
		}
	}
}

// check checks one process that the feed has reported.
func (l *loop) check(ctx context.Context, r *process.Reader, event procevents.Event) {
	l.counters.execs.Add(1)
	a := l.target()
	if a == nil || event.Renamed && a.exempt.Load().skipsRename(event.PID) {
		return
	}
	hit, err := r.Check(ctx, event.PID, a.matcher)
	switch {
	case errors.Is(err, process.ErrBlocked):
		poke(l.feed.unread)
	case err != nil:
		l.counters.gone.Add(1)
	}
	if hit != nil && !a.tolerated.admits(l.fs, newRunning(*hit)) && !(event.Renamed && a.exempt.Load().has(newRunning(*hit))) {
		l.emit(a, *hit, SourceExec)
		// The agent runs on one processor. Without this, the request would be delayed until the
		// runtime detects that the next read of the feed blocks.
		runtime.Gosched()
	}
}

// eventsLost starts a sweep to find the processes whose events were lost.
func (l *loop) eventsLost() {
	now := l.options.Clock.Now()
	if now.Sub(l.feed.lossLoggedAt) >= time.Minute {
		l.feed.lossLoggedAt = now
		l.options.Log.Warn("process events were lost, scanning /proc", "overflows", l.counters.overflows.Load())
	}
	l.sweepAgain()
}

// newReader returns a process.Reader for one goroutine.
func (l *loop) newReader(timeout time.Duration) *process.Reader {
	return l.fs.NewReader(l.options.Clock, timeout, func(pid int) {
		l.counters.blocked.Add(1)
		l.options.Log.Warn("reading the arguments of a process blocks, skipping it until the read returns", "pid", pid)
	})
}
