package watch

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/logbuffer"
)

// forked is PF_FORKNOEXEC: the process has not called exec since it was forked.
const forked = 0x40

var (
	idea     = proctest.Process{Comm: "idea", Argv: []string{"idea"}, StartTime: 4711}
	shell    = proctest.Process{Comm: "bash", Argv: []string{"bash"}, StartTime: 12}
	onlyIdea = Record{Config: commands("idea").Config()}
)

// changed adds java to a configuration with idea, while process 10 runs java and process 12 a
// shell.
func changed(t *testing.T, poll bool) *watched {
	t.Helper()
	w := start(t, func(_ *watched, o *Options) { o.Poll = poll })
	receive(t, w.Modes())
	w.tree.Add(10, java)
	w.tree.Add(12, shell)
	w.Change(commands("idea", "java"), onlyIdea)
	require.Equal(t, []string{"java"}, receive(t, w.Records()).Entries())
	return w
}

// sweeps waits for two more sweeps, of which the second has begun after the call.
func (w *watched) sweeps() {
	w.t.Helper()
	until := w.Counters().Sweeps + 2
	require.Eventually(w.t, func() bool {
		w.clock.Step(SlowSweepInterval)
		return w.Counters().Sweeps >= until
	}, time.Minute, time.Millisecond)
}

func TestChange_ExemptsRunningProcessesFromNewEntries(t *testing.T) {
	for name, poll := range map[string]bool{ModeConnector: false, ModePoll: true} {
		t.Run(name, func(t *testing.T) {
			w := changed(t, poll)
			w.sweeps()
			require.Empty(t, w.Matches())
			require.Empty(t, w.Records(), "nothing has changed")

			w.tree.Remove(10)
			w.sweeps()
			require.Empty(t, receive(t, w.Records()).Running)
		})
	}
}

func TestChange_MatchesRunningProcessesWithOldEntries(t *testing.T) {
	w := start(t, nil)
	w.tree.Add(10, java)
	w.tree.Add(11, proctest.Process{Comm: "idea", Argv: []string{"idea", "-jar"}})
	w.Change(commands("java", "idea"), onlyIdea)
	require.Equal(t, 11, receive(t, w.Matches()).PID)

	w.Change(substrings("-jar"), Record{Config: commands("java").Config()})
	require.Equal(t, 10, receive(t, w.Matches()).PID, "the arguments match the new entry, the name an earlier one")
}

func TestChange_SweepsFindTheNextStart(t *testing.T) {
	for name, tt := range map[string]struct {
		pid     int
		process proctest.Process
		counts  bool
	}{
		"another process":                       {20, proctest.Process{Comm: "java", StartTime: 5000}, true},
		"the same id, given to another process": {10, proctest.Process{Comm: "java", StartTime: 5000}, true},
		"exec of another program that matches":  {10, idea, true},
		"exec by a process that did not match":  {12, proctest.Process{Comm: "java", StartTime: 12}, true},
		"fork without exec":                     {20, proctest.Process{Comm: "java", StartTime: 5000, Flags: forked}, false},
		"fork without exec of something else":   {20, proctest.Process{Comm: "idea", StartTime: 5000, Flags: forked}, true},
		"a new name that does not match":        {10, proctest.Process{Comm: "main", StartTime: 4711}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := changed(t, true)
				w.tree.Add(tt.pid, tt.process)
				if tt.counts {
					require.Equal(t, tt.pid, within(w, time.Second, w.Matches()).PID)
					return
				}
				w.sweeps()
				require.Empty(t, w.Matches())
			})
		})
	}
}

func TestChange_AForkCountsOnceItCallsExec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := changed(t, true)
		child := proctest.Process{Comm: "java", StartTime: 5000, Flags: forked}
		w.tree.Add(20, child)
		require.Len(t, within(w, time.Second, w.Records()).Running, 2)
		w.tree.Remove(10)
		require.Len(t, within(w, time.Second, w.Records()).Running, 1, "the child stays when its parent ends")
		child.Flags = 0
		w.tree.Add(20, child)
		require.Equal(t, 20, within(w, time.Second, w.Matches()).PID)
	})
}

// The kernel reports each thread that renames itself, and a JVM has many.
func TestChange_IgnoresRenamedThreads(t *testing.T) {
	w := changed(t, false)
	feed := receive(t, w.feeds)
	w.tree.Add(20, proctest.Process{Comm: "java", StartTime: 5000, Flags: forked})
	feed.next <- renamed(10)
	feed.next <- renamed(20)
	feed.next <- 12 // the events before this one have been handled
	require.Empty(t, w.Matches())

	w.tree.Add(12, proctest.Process{Comm: "java", StartTime: 12})
	feed.next <- renamed(12)
	require.Equal(t, 12, receive(t, w.Matches()).PID, "Case 49")
}

func TestChange_MatchesAnExecImmediately(t *testing.T) {
	w := changed(t, false)
	receive(t, w.feeds).next <- 10 // the same program again, in the same process
	m := receive(t, w.Matches())
	require.Equal(t, SourceExec, m.Source)
	require.Equal(t, 10, m.PID)
}

func TestChange_AnEntryThatIsRemovedAndAddedAgainIsNew(t *testing.T) {
	w := changed(t, true)
	w.Change(commands("idea"), Record{Config: commands("idea", "java").Config(), Running: []Running{{PID: 10, StartTime: 4711, Entry: "java"}}})
	last := receive(t, w.Records())
	require.Empty(t, last.Running)
	w.tree.Add(11, java)
	w.Change(commands("java", "idea"), last)
	require.Len(t, receive(t, w.Records()).Running, 2)
	require.Empty(t, w.Matches())
}

// Process 10 matches both entries. Its first one is removed.
func TestChange_KeepsTheExemptionIfTheFirstEntryIsRemoved(t *testing.T) {
	w := start(t, nil)
	w.tree.Add(10, java)
	w.Change(substrings("java", "-jar"), onlyIdea)
	last := receive(t, w.Records())
	require.Equal(t, []string{"java"}, last.Entries())
	w.Change(substrings("-jar"), last)
	require.Equal(t, []string{"-jar"}, receive(t, w.Records()).Entries())
	require.Empty(t, w.Matches())
}

func TestChange_KeepsTheExemptionOfAnUnreadableProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, func(_ *watched, o *Options) { o.Poll = true })
		w.tree.Add(10, java)
		w.Change(substrings("-jar"), onlyIdea)
		require.Len(t, receive(t, w.Records()).Running, 1)
		cmdline, aside := filepath.Join(w.tree.Root, "10", "cmdline"), filepath.Join(t.TempDir(), "cmdline")
		require.NoError(t, os.Link(cmdline, aside))
		require.NoError(t, os.Symlink("cmdline", filepath.Join(w.tree.Root, "loop")))
		require.NoError(t, os.Rename(filepath.Join(w.tree.Root, "loop"), cmdline)) // no moment without a file: that would mean an end
		w.sweeps()
		require.NoError(t, os.Rename(aside, cmdline))
		w.sweeps()
		require.Empty(t, w.Matches())
	})
}

func TestRecordFile(t *testing.T) {
	log := &logbuffer.Buffer{}
	f := RecordFile{Path: filepath.Join(t.TempDir(), "record.json"), Log: slog.New(slog.NewTextHandler(log, nil))}
	require.Nil(t, f.Load())
	f.Save(nil)
	want := Record{
		Config:  reclaim.ConfigFor([]string{"java", "/opt/idea/"}),
		Running: []Running{{PID: 10, StartTime: 4711, Entry: "java"}, {PID: 11, StartTime: 4712, Entry: "java", Forked: true}},
	}
	f.Save(&want)
	require.Equal(t, &want, f.Load())
	f.Save(nil)
	require.Nil(t, f.Load())
	require.Empty(t, log.String())

	require.NoError(t, os.WriteFile(f.Path, []byte("{"), 0o600))
	require.Nil(t, f.Load())
	require.Contains(t, log.String(), "reading the agent's saved state failed")
	RecordFile{}.Save(&want)
	require.Nil(t, RecordFile{}.Load())
}
