package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"5spot.finos.org/node-reclaim/agent/procevents"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

const execsPerSecond = 1000

func (b bench) cpuPerExec() report.Section {
	s := report.Section{
		Title:   "CPU time per exec",
		How:     fmt.Sprintf("The benchmark starts %d processes per second, each of which lives for %s. The agent matches both names and arguments; forkstat and extrace read the same kernel events. The three programs run one after the other.", execsPerSecond, report.Time(briefLife)),
		Columns: []string{"CPU time per exec", "execs in all", "execs a second"},
	}
	agent, per := b.watcherCost("agent, both lists", os.Args[0], "-agent")
	forkstat, peer := b.watcherCost("forkstat -e exec", "forkstat", "-e", "exec")
	extrace, _ := b.watcherCost("extrace", "extrace")
	s.Result = fmt.Sprintf("The agent uses %s of CPU time for each process that starts, compared with %s for forkstat.", report.Time(per), report.Time(peer))
	s.Rows = []report.Row{agent.Within("≤ forkstat", per <= peer), forkstat, extrace}
	return s
}

// watcherCost runs a watcher while processes are started. It returns the watcher's CPU time
// divided by the number of execs on the machine.
func (b bench) watcherCost(what string, command ...string) (report.Row, time.Duration) {
	cmd := b.start(command...)
	defer end(cmd)
	b.OK(awaitListening(b.Ctx, cmd.Process.Pid))
	feed, err := procevents.Dial(b.Ctx, procevents.ReceiveBuffer)
	b.OK(err)
	defer feed.Close()
	var execs atomic.Int64
	go func() {
		for _, err := feed.Next(); err == nil; _, err = feed.Next() {
			execs.Add(1)
		}
	}()
	before, _ := b.Usage(cmd.Process.Pid)
	rate := b.startBrief(b.Scaled(10 * execsPerSecond))
	b.Wait(time.Second) // includes the cost of the watcher's queue
	after, _ := b.Usage(cmd.Process.Pid)
	per := (after - before) / time.Duration(max(1, execs.Load()))
	return report.Row{What: what, Cells: []string{report.Time(per), fmt.Sprint(execs.Load()), fmt.Sprintf("%.0f/s", rate)}}, per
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
