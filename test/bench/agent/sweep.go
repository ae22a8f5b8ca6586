package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

const (
	sweepBudget = 10 * time.Millisecond
	// sweepRounds is the number of sweeps of which the mean is taken.
	sweepRounds = 20
)

func sweepCost(ctx context.Context, scale float64) (report.Section, error) {
	s := report.Section{
		Title:   "Processor time of a sweep",
		How:     "Both lists, nothing matches; mean of " + strconv.Itoa(sweepRounds) + ".",
		Columns: []string{"agent", "procfs used plainly", "two pgreps"},
	}
	for _, n := range []int{300, 1000, 5000} {
		costs, err := sweepCosts(ctx, report.Scaled(n, scale))
		if err != nil {
			return s, err
		}
		r := report.Row{What: strconv.Itoa(report.Scaled(n, scale)) + " processes"}
		for _, c := range costs {
			r.Cells = append(r.Cells, report.MS(c))
		}
		if n == 1000 {
			r.Budget, r.Missed = report.MS(sweepBudget), costs[0] > sweepBudget
		}
		s.Rows = append(s.Rows, r)
	}
	return s, nil
}

// sweepCosts measures each kind of sweep on a machine with n processes.
func sweepCosts(ctx context.Context, n int) ([]time.Duration, error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}
	for range n - len(all) {
		cmd := exec.CommandContext(ctx, "/bin/sleep", "3600", "0", "0", "0") // a typical number of arguments
		if err := cmd.Start(); err != nil {
			return nil, err
		}
		defer end(cmd)
	}
	fs, err := process.Open("/proc", os.Getpid())
	if err != nil {
		return nil, err
	}
	defer fs.Close()
	var costs []time.Duration
	for _, sweep := range []func(context.Context) error{
		func(ctx context.Context) error { return agentSweep(ctx, fs) }, procfsSweep, pgrepSweep,
	} {
		before := usage()
		for range sweepRounds {
			if err := sweep(ctx); err != nil {
				return nil, err
			}
		}
		costs = append(costs, (usage()-before)/sweepRounds)
	}
	return costs, nil
}

func agentSweep(ctx context.Context, fs *process.FS) error {
	r := fs.NewReader(clock.RealClock{}, time.Second, func(int) {})
	defer r.Close()
	return r.Sweep(ctx, bothLists(), func(process.Hit) bool { return false })
}

// procfsSweep is a simple sweep with the package procfs.
func procfsSweep(context.Context) error {
	config := bothLists().Config()
	all, err := procfs.AllProcs()
	if err != nil {
		return err
	}
	for _, p := range all {
		comm, _ := p.Comm() // empty if the process has ended
		args, _ := p.CmdLine()
		inArgs := func(s string) bool { return strings.Contains(strings.Join(args, " "), s) }
		if slices.Contains(config.MatchCommands, comm) || slices.ContainsFunc(config.MatchArgvSubstrings, inArgs) {
			return fmt.Errorf("%s runs", comm)
		}
	}
	return nil
}

// pgrepSweep is the sweep of the shell tool: one pgrep for names, one for arguments.
func pgrepSweep(ctx context.Context) error {
	config := bothLists().Config()
	for _, ask := range [][]string{
		{"-x", "--", strings.Join(shown(config.MatchCommands), "|")},
		{"-f", "--", strings.Join(config.MatchArgvSubstrings, "|")},
	} {
		out, _ := exec.CommandContext(ctx, "pgrep", ask...).Output() // exit code 1 means that nothing matches
		if len(bytes.TrimSpace(out)) > 0 {
			return fmt.Errorf("pgrep found %s", out)
		}
	}
	return nil
}

// shown returns the names as the kernel truncates them.
func shown(names []string) []string {
	var cut []string
	for _, n := range names {
		cut = append(cut, n[:min(15, len(n))])
	}
	return cut
}

// usage returns the processor time of this process and its children that have ended.
func usage() time.Duration {
	var total time.Duration
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var u unix.Rusage
		_ = unix.Getrusage(who, &u)
		total += time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	return total
}
