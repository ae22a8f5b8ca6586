package watch

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/procevents"
	"5spot.finos.org/node-reclaim/agent/proctest"
)

func TestObserver_DetectionModeCases(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*watched, *Options)
		want   Mode
	}{
		"the connector if possible": {nil, Mode{ModeConnector, ""}},
		"Case 22 no ACK":            {func(w *watched, _ *Options) { w.refuse = procevents.ErrNoAck }, Mode{ModePoll, "no ACK within 1s"}},
		"sweeping with --poll":      {func(_ *watched, o *Options) { o.Poll = true }, Mode{ModePoll, "--poll is set"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := start(t, tt.change)
			require.Equal(t, tt.want, receive(t, w.Modes()))
			w.tree.Add(10, java)
			w.Arm(commands("java"))
			require.Equal(t, 10, receive(t, w.Matches()).PID)
		})
	}
}

func TestObserver_ReportsAnExec(t *testing.T) {
	w := start(t, nil)
	feed := w.arm(commands("java"))
	w.tree.Add(10, proctest.Process{Comm: "bash"})
	feed.next <- 10
	feed.next <- 4711 // has ended already
	w.tree.Add(11, java)
	feed.next <- 11
	require.Equal(t, Match{
		PID: 11, StartTime: 4711, Comm: "java", Rule: match.Rule{List: match.ListCommands, Entry: "java"},
		SeenAt: w.clock.Now(), Source: SourceExec,
	}, receive(t, w.Matches()))
	require.EqualValues(t, 3, w.Counters().Execs)
	require.EqualValues(t, 1, w.Counters().Gone)
	w.clock.Step(beatInterval)
	require.Eventually(t, func() bool {
		return strings.Contains(w.log.String(), `some processes ended before they could be read" gone=1 execs=3`)
	}, time.Minute, time.Millisecond)
}

func TestCase30_FirstSweepFindsRunningProcesses(t *testing.T) {
	w := start(t, nil)
	w.tree.Add(10, java) // its children, forked without exec, are called the same and cause no event
	w.Arm(commands("java"))
	m := receive(t, w.Matches())
	require.Equal(t, 10, m.PID)
	require.Equal(t, SourceSweep, m.Source)
}

func TestCase9_ARenamedProgramIsFoundByTheSlowSweep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, nil)
		w.tree.Add(10, proctest.Process{Comm: "sleeper"})
		w.arm(commands("java"))
		w.tree.Add(10, java)
		require.Equal(t, 10, within(w, SlowSweepInterval+time.Second, w.Matches()).PID)
	})
}

func TestObserver_SweepsAtTheConfiguredInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, func(_ *watched, o *Options) { o.Poll = true })
		w.Arm(commands("java"))
		require.Eventually(t, func() bool { return w.Counters().Sweeps > 0 }, time.Minute, time.Millisecond)
		w.tree.Add(10, java)
		require.Equal(t, 10, within(w, 300*time.Millisecond, w.Matches()).PID)
	})
}

func TestObserver_SweepsAgainWhenArmedAgain(t *testing.T) {
	w := start(t, nil)
	w.tree.Add(10, java)
	for range 3 { // the owner's program still runs, on purpose it counts again
		w.Arm(commands("java"))
		require.Equal(t, 10, receive(t, w.Matches()).PID)
		w.Disarm()
	}
}

func TestObserver_DropsAMatchOfAnEarlierArm(t *testing.T) {
	w := start(t, nil)
	w.tree.Add(10, java)
	w.Arm(commands("java"))
	require.Eventually(t, func() bool { return len(w.matches) == 1 }, time.Minute, time.Millisecond)
	w.Arm(commands("idea"))
	w.tree.Add(11, proctest.Process{Comm: "idea"})
	receive(t, w.feeds).next <- 11
	require.Equal(t, 11, receive(t, w.Matches()).PID)
}

func TestObserver_DoesNothingWhileDisarmed(t *testing.T) {
	w := start(t, nil)
	first := w.arm(commands("java"))
	w.Disarm()
	receive(t, first.closed)
	w.tree.Add(10, java)
	minute := w.beaten() + 60
	require.Eventually(t, func() bool {
		w.clock.Step(beatInterval)
		return w.beaten() > minute
	}, time.Minute, time.Millisecond)
	require.EqualValues(t, 1, w.Counters().Sweeps)
	require.Empty(t, w.matches)

	w.Arm(commands("java"))
	require.Equal(t, 10, receive(t, w.Matches()).PID)
	receive(t, w.feeds)
}

func TestObserver_SweepsAfterLostEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, nil)
		feed := w.arm(commands("java"))
		w.tree.Add(10, java)
		feed.next <- procevents.ErrOverflow
		require.Equal(t, SourceSweep, within(w, time.Second, w.Matches()).Source)
		require.EqualValues(t, 1, w.Counters().Overflows)
		require.Contains(t, w.log.String(), "process events were lost")

		w.tree.Add(11, proctest.Process{Comm: "idea"})
		w.Arm(commands("idea"))
		receive(t, w.Matches())
		feed.next <- 11
		require.Equal(t, SourceExec, receive(t, w.Matches()).Source, "the feed goes on")
	})
}

func TestCase29_FailedFeedIsReopened(t *testing.T) {
	w := start(t, nil)
	first := w.arm(commands("java"))
	w.tree.Add(10, java) // the closed feed does not report it
	first.next <- procevents.ErrNoAck
	receive(t, w.feeds)
	receive(t, first.closed)
	require.Equal(t, SourceSweep, receive(t, w.Matches()).Source)
	require.EqualValues(t, 1, w.Counters().Died)
	require.Empty(t, w.Modes(), "the mode has not changed")
}

func TestObserver_RetriesAFeedThatCannotBeReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, nil)
		feed := w.arm(commands("java"))
		w.refuseFeeds(errors.New("no memory"))
		feed.next <- procevents.ErrNoAck
		require.Equal(t, Mode{ModePoll, "no memory"}, receive(t, w.Modes()))
		w.refuseFeeds(nil)
		require.Equal(t, Mode{ModeConnector, ""}, within(w, 2*redialInterval, w.Modes()))
	})
}

func TestObserver_BacksOffIfTheFeedKeepsFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, nil)
		w.arm(commands("java")).next <- procevents.ErrNoAck
		receive(t, w.feeds).next <- procevents.ErrNoAck
		require.Equal(t, Mode{ModePoll, "no ACK within 1s"}, receive(t, w.Modes()))
		require.Empty(t, w.feeds)
		w.tree.Add(10, java)
		require.Equal(t, 10, within(w, time.Second, w.Matches()).PID, "sweeping in the meantime")
	})
}

func TestCase20_HiddenProcessesAreReportedAsBlind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, func(w *watched, _ *Options) { w.tree.Remove(1) })
		mode := receive(t, w.Modes())
		require.Equal(t, ModeBlind, mode.Name)
		require.Contains(t, mode.Why, "cannot see other processes, not even PID 1")

		w.Arm(commands("java"))
		w.tree.Add(1, proctest.Process{Comm: "systemd"})
		require.Equal(t, ModeConnector, within(w, SlowSweepInterval+time.Second, w.Modes()).Name)
	})
}

func TestCase19_ABlockedReadAfterAnExec(t *testing.T) {
	w, feed, timers := armWithTimerLog(t)
	w.tree.Add(9, proctest.Process{Comm: "tool"})
	release := w.tree.Hold(9, "cmdline")
	w.tree.Add(10, java)
	feed.next <- 9
	release("", func() {
		w.tree.Add(9, proctest.Process{Comm: "tool"})
		w.tree.Block(9, "cmdline") // a second read would block, too
		// Further steps could abandon the read of process 10.
		for range 2 {
			w.clock.Step(receive(t, timers.set))
		}
		go func() {
			feed.next <- 9 // reported once
			feed.next <- 10
		}()
		require.Equal(t, 10, receive(t, w.Matches()).PID)
		require.EqualValues(t, 1, w.Counters().Blocked)
		w.end()
	})
}

func TestObserver_EndsDuringABlockedRead(t *testing.T) {
	w := start(t, nil)
	feed := w.arm(substrings("-jar"))
	w.tree.Add(9, proctest.Process{Comm: "tool"})
	w.tree.Block(9, "cmdline")
	feed.next <- 9
	w.end()
}

func TestObserver_ReportsHeartbeats(t *testing.T) {
	w := start(t, nil)
	require.Eventually(t, func() bool {
		w.clock.Step(beatInterval)
		return w.beaten() > 100
	}, time.Minute, time.Millisecond)
}

func TestObserver_FailsWithoutProc(t *testing.T) {
	o := New(Options{Root: "/no/such/proc", Clock: clock.RealClock{}})
	require.ErrorContains(t, o.Run(t.Context()), "/no/such/proc")
}

func TestCase4_NamesAreLoggedEscaped(t *testing.T) {
	var log bytes.Buffer
	m := Match{PID: 7, Comm: "\xff\xfe a\nb", Rule: match.Rule{List: match.ListSubstrings, Entry: "blender"}, Source: SourceExec}
	slog.New(slog.NewTextHandler(&log, nil)).Info("match", "process", m)
	require.Contains(t, log.String(), `process.comm="\\xff\\xfe a\\nb"`)
}
