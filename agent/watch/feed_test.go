package watch

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"

	"5spot.finos.org/node-reclaim/agent/procevents"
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

// armWithTimerLog returns an Observer for the substring -jar whose first sweep has ended.
func armWithTimerLog(t *testing.T) (*watched, *fakeFeed, timerLog) {
	t.Helper()
	timers := timerLog{set: make(chan time.Duration, 100)}
	w := start(t, func(w *watched, o *Options) {
		timers.FakeClock = w.clock
		o.Clock = timers
	})
	feed := w.arm(substrings("-jar"))
	require.Equal(t, SlowSweepInterval, timers.nextSweep(t))
	return w, feed, timers
}

// The slow read returns while the next sweep is held up by another process. A further sweep has to
// follow soon, because that one may have passed the program already.
func TestObserver_SweepsSoonAfterASlowReadOfAnExec(t *testing.T) {
	w, feed, timers := armWithTimerLog(t)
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

func TestObserver_SweepsAgainIfEventsAreLostDuringASweep(t *testing.T) {
	w, feed, timers := armWithTimerLog(t)
	w.tree.Add(8, proctest.Process{Comm: "tool"})
	release := w.tree.Hold(8, "cmdline")
	w.clock.Step(SlowSweepInterval)
	release("", func() {
		feed.next <- procevents.ErrOverflow
		require.Eventually(t, func() bool { return strings.Contains(w.log.String(), "events were lost") }, time.Minute, time.Millisecond)
	})
	require.Equal(t, lossInterval, timers.nextSweep(t))
}

func TestObserver_DropsAMatchWhoseEntryIsRemovedDuringTheRead(t *testing.T) {
	w := start(t, nil)
	feed := w.arm(substrings("-jar"))
	w.tree.Add(9, java)
	release := w.tree.Hold(9, "cmdline")
	feed.next <- 9
	release("java\x00-jar\x00", func() {
		w.tree.Add(9, java)
		w.Arm(commands("idea"))
	})
	feed.next <- 1 // is received when the previous event has been handled
	require.Empty(t, w.matches)
}
