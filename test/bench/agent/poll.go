package main

import (
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// pollRounds is the number of polls of which the mean is taken.
const pollRounds = 20

func (b bench) pollCost() report.Section {
	s := report.Section{
		Title:   "CPU time of a poll",
		How:     "A poll compares the name and arguments of every process with a list that matches none of them. The three programs take turns, and each figure is the mean of " + strconv.Itoa(pollRounds) + ".",
		Columns: []string{"agent", "a plain loop with the procfs library", "one pgrep for each list"},
	}
	for _, n := range []int{300, 1000, 5000} {
		costs := b.pollCosts(b.Scaled(n))
		s.Result = fmt.Sprintf("One poll of %d processes takes %s of CPU time, which is %s times that of a plain loop.",
			b.Scaled(n), report.Time(costs[0]), report.Ratio(costs[0], costs[1]))
		r := report.Row{What: strconv.Itoa(b.Scaled(n)) + " processes"}
		for _, c := range costs {
			r.Cells = append(r.Cells, report.Time(c))
		}
		s.Rows = append(s.Rows, r.Within("≤ 1.25 × the plain loop", costs[0] <= costs[1]*5/4))
	}
	return s
}

// pollCosts measures each kind of poll on a machine with n processes.
func (b bench) pollCosts(n int) []time.Duration {
	all, err := procfs.AllProcs()
	b.OK(err)
	for range n - len(all) {
		defer end(b.start("/bin/sleep", "3600", "0", "0", "0")) // a typical number of arguments
	}
	r := b.reader()
	agent := func() { b.OK(r.Sweep(b.Ctx, bothLists(), func(process.Hit) bool { return false })) }
	costs := make([]time.Duration, 3)
	for range pollRounds {
		for i, poll := range []func(){agent, b.procfsPoll, b.pgrepPoll} {
			before := usage()
			poll()
			costs[i] += (usage() - before) / pollRounds
		}
	}
	return costs
}

// procfsPoll is a simple poll with the package procfs.
func (b bench) procfsPoll() {
	config := bothLists().Config()
	all, err := procfs.AllProcs()
	b.OK(err)
	for _, p := range all {
		comm, _ := p.Comm() // empty if the process has ended
		args, _ := p.CmdLine()
		inArgs := func(s string) bool { return strings.Contains(strings.Join(args, " "), s) }
		if slices.Contains(config.MatchCommands, comm) || slices.ContainsFunc(config.MatchArgvSubstrings, inArgs) {
			b.Fatalf("%s runs", comm)
		}
	}
}

// pgrepPoll is the poll of the shell tool: one pgrep for names, one for arguments.
func (b bench) pgrepPoll() {
	config := bothLists().Config()
	var names []string
	for _, name := range config.MatchCommands {
		names = append(names, name[:min(15, len(name))]) // as the kernel truncates them
	}
	for option, patterns := range map[string][]string{"-x": names, "-f": config.MatchArgvSubstrings} {
		err := exec.CommandContext(b.Ctx, "pgrep", option, "--", strings.Join(patterns, "|")).Run()
		require.EqualError(b, err, "exit status 1", "nothing may match")
	}
}

// usage returns the CPU time of this process and its children that have ended.
func usage() time.Duration {
	var total time.Duration
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var u unix.Rusage
		_ = unix.Getrusage(who, &u)
		total += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return total
}
