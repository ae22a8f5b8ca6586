package watch

import (
	"context"
	"maps"
	"time"

	"5spot.finos.org/node-reclaim/agent/process"
)

// sweep is the loop's state of the sweep in progress.
type sweep struct {
	// cancel ends the sweep. It is nil if there is none.
	cancel context.CancelFunc
	// restart and again request another sweep after this one: immediately, or after lossInterval.
	restart, again bool
	ended          chan error
	endedAt        time.Time
	// beganBlocked reports whether a read was blocked when the sweep began, and abandoned is
	// counters.blocked at that time.
	beganBlocked bool
	abandoned    uint64
}

// newSweep returns a sweep whose channel has room for one result, so that a sweep can end after its
// loop.
func newSweep() sweep { return sweep{ended: make(chan error, 1)} }

func (s *sweep) stop() {
	if s.cancel != nil {
		s.cancel()
	}
	s.restart, s.again = false, false
}

// startSweep starts a sweep immediately. It cancels the one in progress, which may already have
// passed the process in question.
func (l *loop) startSweep() {
	a := l.target()
	if a == nil {
		return
	}
	if l.sweep.cancel != nil {
		l.sweep.cancel()
		l.sweep.restart = true
		return
	}
	l.nextSweep.Stop()
	ctx, cancel := context.WithCancel(l.ctx)
	l.sweep.cancel = cancel
	l.sweep.abandoned, l.sweep.beganBlocked = l.counters.blocked.Load(), l.fs.Blocked() > 0
	l.tasks.Go(func() { l.sweep.ended <- l.sweepOnce(ctx, a) })
}

// sweepAgain starts a sweep after lossInterval, and after the one in progress.
func (l *loop) sweepAgain() {
	if l.sweep.cancel != nil {
		l.sweep.again = true
		return
	}
	l.nextSweep.Reset(max(0, lossInterval-l.options.Clock.Since(l.sweep.endedAt)))
}

// sweepOnce delivers the first match that counts. Without a match, the sweep covers all processes.
func (l *loop) sweepOnce(ctx context.Context, a *aim) error {
	r := l.newReader(sweepReadTimeout)
	defer r.Close()
	exempt, running, matched := a.exempt.Load(), map[int]Running{}, false
	err := r.Sweep(ctx, a.matcher, func(hit process.Hit) bool {
		p := newRunning(hit)
		if a.tolerated.admits(l.fs, p) {
			return true
		}
		if exempt.has(p) || exempt.added(ctx, r, hit) {
			running[p.PID] = p
			return true
		}
		matched = true
		l.emit(a, hit, SourceSweep)
		return false
	})
	if err != nil || matched {
		return err
	}
	maps.Copy(running, exempt.unread(ctx, r, a.matcher, running))
	if ctx.Err() == nil {
		l.swept(a, running, a.tolerated.swept(l.fs))
	}
	return nil
}

// sweepEnded schedules the next sweep. The interval begins at the end of a sweep, so that there is
// a pause after a slow one.
func (l *loop) sweepEnded(err error) {
	l.blind, l.partial = err, l.fs.Blocked() > 0
	l.counters.sweeps.Add(1)
	l.sweep.cancel()
	restart, again := l.sweep.restart, l.sweep.again
	l.sweep.cancel, l.sweep.restart, l.sweep.again = nil, false, false
	l.sweep.endedAt = l.options.Clock.Now()
	a := l.target()
	switch {
	case a == nil:
	case restart:
		l.startSweep()
	case again:
		l.sweepAgain()
	case l.feed.up && l.sweepSkipped(): // a read may only have been slow
		l.nextSweep.Reset(partialSweepInterval)
	case l.feed.up:
		l.nextSweep.Reset(SlowSweepInterval)
	default:
		l.nextSweep.Reset(a.matcher.Config().PollInterval())
	}
}

// sweepSkipped reports whether the last sweep may have skipped a process. That includes one whose
// blocked read has returned before the end of the sweep.
func (l *loop) sweepSkipped() bool {
	return l.partial || l.sweep.beganBlocked || l.counters.blocked.Load() != l.sweep.abandoned
}
