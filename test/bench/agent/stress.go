package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// stress checks that each start of the owner's program causes a request under load, and that the
// agent does not grow.
func (b bench) stress(ctx context.Context, w *workstation.Fixture, scale float64) (report.Section, error) {
	s := report.Section{Title: "Under load", Columns: []string{"before", "after"}}
	idle, err := w.StartAgent(w.Agent)
	if err != nil {
		return s, err
	}
	err = errors.Join(w.Await(ctx, "armed"), report.Wait(ctx, 5*time.Second))
	before := idle.Goroutines()
	if err != nil {
		return s, err
	}
	l := &load{Fixture: w}
	if l.agent, err = w.StartAgent(w.Agent); err != nil {
		return s, err
	}
	all, ctx := errgroup.WithContext(ctx)
	all.Go(func() error { return l.reconfigure(ctx) })
	all.Go(func() error { return l.startOwner(ctx) })
	rate, err := b.startBrief(ctx, max(report.Scaled(600, scale), 30)*execsPerSecond)
	l.over.Store(true)
	err = errors.Join(all.Wait(), err)
	after := l.agent.Goroutines()
	if err != nil {
		return s, err
	}
	median := func(kib []int) int { return slices.Sorted(slices.Values(kib))[len(kib)/2] }
	first, second := median(l.rss[:len(l.rss)/2]), median(l.rss[len(l.rss)/2:])
	s.How = fmt.Sprintf("%.0f execs and a new configuration each second. %d requests, %d of them after an outage of the API server: median %s, longest %s.",
		rate, len(l.requests), l.outages, report.MS(report.Quantile(l.requests, 0.5)), report.MS(report.Quantile(l.requests, 1)))
	s.Rows = []report.Row{growthRow("RSS in KiB, median of each half", first, second, 2048), growthRow("goroutines", before, after, 12)}
	return s, nil
}

func growthRow(what string, before, after, limit int) report.Row {
	return report.Row{What: what, Cells: []string{strconv.Itoa(before), strconv.Itoa(after)}, Budget: fmt.Sprintf("+%d", limit), Missed: after-before > limit}
}

// load is an agent under load, with its figures.
type load struct {
	*workstation.Fixture
	agent    *workstation.Agent
	over     atomic.Bool
	rss      []int // KiB, in the order of time
	requests []time.Duration
	outages  int
}

// reconfigure changes the configuration and measures the memory once a second.
func (l *load) reconfigure(ctx context.Context) error {
	for !l.over.Load() {
		kib, err := report.RSS(l.agent.PID())
		l.rss = append(l.rss, kib)
		if err := errors.Join(err, l.Match(needle, fmt.Sprint("filler-", len(l.rss))), report.Wait(ctx, time.Second)); err != nil {
			return err
		}
	}
	return nil
}

// startOwner starts the owner's program repeatedly, and every 20 s during an outage.
func (l *load) startOwner(ctx context.Context) error {
	for up := time.Now(); !l.over.Load(); {
		outage := time.Since(up) > 20*time.Second
		if outage {
			up = time.Now()
			l.outages++
		}
		if err := errors.Join(l.startOnce(ctx, outage), l.Clear(ctx)); err != nil {
			return fmt.Errorf("after %d starts of the owner's program: %w", len(l.requests), err)
		}
	}
	return nil
}

// startOnce measures the time from the program's start, or from the outage's end, to the request.
func (l *load) startOnce(ctx context.Context, outage bool) error {
	err := l.Await(ctx, "armed")
	if outage {
		err = errors.Join(err, l.ControlPlane.StopAPIServer())
	}
	cmd, began := exec.CommandContext(ctx, l.Owner, "600"), time.Now()
	if err := cmd.Start(); err != nil {
		return err
	}
	defer end(cmd)
	if outage {
		err = errors.Join(err, report.Wait(ctx, 5*time.Second), l.ControlPlane.StartAPIServer())
		began = time.Now()
	}
	err = errors.Join(err, l.Await(ctx, "requested"))
	l.requests = append(l.requests, time.Since(began))
	return err
}
