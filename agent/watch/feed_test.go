package watch

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

func TestObserver_ReportsEveryExec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, nil)
		feed := w.arm(commands("java"))
		w.tree.Add(10, java)
		for range 300 {
			feed.next <- 10
			require.Equal(t, SourceExec, receive(t, w.Matches()).Source)
		}
	})
}

// timerLog is a clock that delivers the duration of each timer that is set. A read that blocks in
// the kernel would stop the time of package synctest.
type timerLog struct {
	*clocktesting.FakeClock
	set chan time.Duration
}

func (c timerLog) NewTimer(d time.Duration) clock.Timer {
	return loggedTimer{c.FakeClock.NewTimer(d), c.set}
}

type loggedTimer struct {
	clock.Timer
	set chan<- time.Duration
}

func (t loggedTimer) Reset(d time.Duration) bool {
	defer func() { t.set <- d }()
	return t.Timer.Reset(d)
}

// nextSweep returns the delay of the next sweep that is scheduled.
func (c timerLog) nextSweep(t *testing.T) time.Duration {
	t.Helper()
	for {
		if d := receive(t, c.set); d != execReadTimeout && d != sweepReadTimeout {
			return d
		}
	}
}

// The slow read returns while the next sweep is held up by another process. A further sweep has to
// follow soon, because that one may have passed the program already.
func TestObserver_SweepsSoonAfterASlowReadOfAnExec(t *testing.T) {
	timers := timerLog{set: make(chan time.Duration, 100)}
	w := start(t, func(w *watched, o *Options) {
		timers.FakeClock = w.clock
		o.Clock = timers
	})
	feed := w.arm(substrings("-jar"))
	require.Equal(t, SlowSweepInterval, timers.nextSweep(t))
	w.tree.Add(8, proctest.Process{Comm: "tool"})
	w.tree.Add(9, java)
	releaseTool, releaseJava := w.tree.Hold(8, "cmdline"), w.tree.Hold(9, "cmdline")
	feed.next <- 9
	releaseJava("", func() {
		for range 2 {
			w.clock.Step(receive(t, timers.set))
		}
		require.Zero(t, timers.nextSweep(t))
		w.clock.Step(0)
		require.Equal(t, sweepReadTimeout, receive(t, timers.set), "the sweep has begun")
	})
	releaseTool("", func() {})
	require.Zero(t, w.Counters().Gone)

	delay := timers.nextSweep(t)
	w.tree.Add(9, java)
	for len(w.matches) == 0 { // the thread of the abandoned read may not have ended yet
		require.Equal(t, partialSweepInterval, delay)
		w.clock.Step(delay)
		delay = timers.nextSweep(t)
	}
	require.Equal(t, 9, receive(t, w.Matches()).PID)
}
