package main

import (
	"context"
	"fmt"
	"os/exec"
	"time"

	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

func (b bench) execToSeen(ctx context.Context, scale float64) (report.Section, error) {
	s := report.Section{
		Title:   "From exec to seen",
		How:     "The time is measured from the call that starts a process, including the fork, to the match.",
		Columns: []string{"p50", "p99", "max", "n"},
	}
	for _, mode := range []struct {
		what string
		poll bool
		n    int
	}{{"proc connector", false, 1000}, {"sweep every 250 ms", true, 100}} {
		latencies, err := latencies(ctx, b.needle, mode.poll, report.Scaled(mode.n, scale))
		if err != nil {
			return s, err
		}
		r := report.LatencyRow(mode.what, latencies)
		s.Rows = append(s.Rows, r)
	}
	return s, nil
}

func latencies(ctx context.Context, program string, poll bool, n int) ([]time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	o := observe(ctx, poll)
	select {
	case <-o.Modes():
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	var all []time.Duration
	for range n {
		d, err := latency(ctx, o, program)
		if err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	return all, nil
}

func latency(ctx context.Context, o *watch.Observer, program string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	select {
	case <-o.Matches(): // one process may be reported twice, and an unread match would block others
	default:
	}
	cmd := exec.CommandContext(ctx, program, "60")
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	defer end(cmd)
	for {
		select {
		case m := <-o.Matches():
			if m.PID == cmd.Process.Pid {
				return m.SeenAt.Sub(began), nil
			}
		case <-ctx.Done():
			return 0, fmt.Errorf("process %d was not seen", cmd.Process.Pid)
		}
	}
}
