package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"5spot.finos.org/node-reclaim/agent/procevents"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

const (
	execsPerSecond = 1000
	execBudget     = 45 * time.Microsecond
)

func (b bench) cpuPerExec(ctx context.Context, scale float64) (report.Section, error) {
	s := report.Section{
		Title:   "Processor time per exec",
		How:     fmt.Sprintf("At %d execs a second of processes that live for %s, one watcher after the other.", execsPerSecond, briefLife),
		Columns: []string{"per exec", "execs", "rate reached"},
	}
	for _, w := range []struct {
		what    string
		command []string
	}{
		{"agent, both lists", []string{os.Args[0], "-agent"}},
		{"forkstat -e exec", []string{"forkstat", "-e", "exec"}},
		{"extrace", []string{"extrace"}},
	} {
		r, per, err := b.watcherCost(ctx, w.command, report.Scaled(10*execsPerSecond, scale))
		if err != nil {
			return s, fmt.Errorf("%s: %w", w.what, err)
		}
		r.What = w.what
		if len(s.Rows) == 0 {
			r.Budget, r.Missed = report.US(execBudget), per > execBudget
		}
		s.Rows = append(s.Rows, r)
	}
	return s, nil
}

// watcherCost runs a watcher while n processes are started. It returns the watcher's processor time
// divided by the number of execs on the machine.
func (b bench) watcherCost(ctx context.Context, command []string, n int) (report.Row, time.Duration, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	if err := cmd.Start(); err != nil {
		return report.Row{}, 0, err
	}
	defer end(cmd)
	if err := awaitListening(ctx, cmd.Process.Pid); err != nil {
		return report.Row{}, 0, err
	}
	counter, stop, err := countExecs(ctx)
	if err != nil {
		return report.Row{}, 0, err
	}
	defer stop()

	cpu, before := report.ProcessorTime(cmd.Process.Pid), counter.Load()
	rate, err := b.startBrief(ctx, n)
	if err != nil {
		return report.Row{}, 0, err
	}
	<-time.After(time.Second) // includes the cost of the watcher's queue
	counted := counter.Load() - before
	per := (report.ProcessorTime(cmd.Process.Pid) - cpu) / time.Duration(max(1, counted))
	return report.Row{Cells: []string{report.US(per), strconv.FormatInt(counted, 10), fmt.Sprintf("%.0f/s", rate)}}, per, nil
}

// awaitListening waits until a process has a socket of the proc connector: a line of
// /proc/net/netlink with protocol 11 and the PID.
func awaitListening(ctx context.Context, pid int) error {
	return process.Await(ctx, 10*time.Second, 10*time.Millisecond, "its netlink socket", func(context.Context) (bool, error) {
		sockets, err := os.ReadFile("/proc/net/netlink")
		for line := range strings.Lines(string(sockets)) {
			if f := strings.Fields(line); len(f) > 3 && f[1] == "11" && f[2] == strconv.Itoa(pid) {
				return true, nil
			}
		}
		return false, err
	})
}

// countExecs counts all execs on the machine.
func countExecs(ctx context.Context) (*atomic.Int64, func(), error) {
	feed, err := procevents.Dial(ctx, procevents.ReceiveBuffer)
	if err != nil {
		return nil, nil, err
	}
	var n atomic.Int64
	var reader sync.WaitGroup
	reader.Go(func() {
		for {
			if _, err := feed.Next(); err != nil {
				return
			}
			n.Add(1)
		}
	})
	return &n, func() { _ = feed.Close(); reader.Wait() }, nil
}
