package watch

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// tolerating starts at a locked desk, at which process 10 runs idea and its child 11 a shell.
func tolerating(t *testing.T, poll bool) (*watched, Record) {
	t.Helper()
	w := start(t, func(_ *watched, o *Options) { o.Poll = poll })
	receive(t, w.Modes())
	w.tree.Add(10, idea)
	w.tree.Add(11, proctest.Process{Comm: "bash", Parent: 10})
	w.Tolerate(commands("idea", "java"))
	record := receive(t, w.Records())
	require.Equal(t, []Running{{PID: 10, StartTime: 4711, Entry: "idea"}}, record.Tolerated)
	require.Empty(t, record.Entries(), "they would be written to the Node")
	return w, record
}

func TestTolerate_SweepsFindOnlyNewStarts(t *testing.T) {
	for name, tt := range map[string]struct {
		pid     int
		process proctest.Process
		counts  bool
	}{
		"a helper":                              {20, proctest.Process{Comm: "java", Parent: 10}, false},
		"a helper below a shell":                {20, proctest.Process{Comm: "java", Parent: 11}, false},
		"exec by the tolerated process":         {10, java, false},
		"a fork that has lost its parent":       {20, proctest.Process{Comm: "idea", Flags: forked}, false},
		"a second start":                        {20, proctest.Process{Comm: "idea", StartTime: 5000}, true},
		"the same id, given to another process": {10, proctest.Process{Comm: "idea", StartTime: 5000}, true},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := tolerating(t, true)
			w.tree.Add(tt.pid, tt.process)
			w.sweeps()
			require.Equal(t, tt.counts, len(w.Matches()) == 1)
		})
	}
}

func TestTolerate_RemembersAHelperThatOutlivesItsParent(t *testing.T) {
	w, _ := tolerating(t, false)
	feed := receive(t, w.feeds)
	w.tree.Add(20, proctest.Process{Comm: "java", Parent: 11})
	feed.next <- 20
	feed.next <- 11 // returns when the first event was handled
	w.tree.Add(20, proctest.Process{Comm: "java"})
	w.tree.Remove(10)
	w.sweeps()
	require.Empty(t, w.Matches())
	require.Equal(t, []Running{{PID: 20, Entry: "java"}}, receive(t, w.Records()).Tolerated)

	w.tree.Add(30, java)
	feed.next <- 30
	require.Equal(t, 30, receive(t, w.Matches()).PID)
}

func TestChange_ToleratesOnlyWhatTheRecordHas(t *testing.T) {
	w, record := tolerating(t, true)
	w.Change(commands("idea", "java"), record)
	require.Equal(t, record, receive(t, w.Records()))

	w.Change(commands("idea", "java"), Record{Config: record.Config})
	require.Equal(t, 10, receive(t, w.Matches()).PID)
}
