package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stretchr/testify/assert"
	"k8s.io/apimachinery/pkg/util/wait"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

// stress checks that each start of the owner's program causes a request under load, and that the
// agent does not grow.
func (b bench) stress() report.Section {
	w := b.cluster()
	idle := b.agent(w)
	b.Wait(5 * time.Second)
	before, agent := idle.Goroutines(), b.agent(w)
	loaded, over := context.WithCancel(b.Ctx)
	var rate float64
	var rss []int // KiB, in the order of time
	var load sync.WaitGroup
	b.Cleanup(load.Wait)
	load.Go(func() {
		defer over()
		rate = b.startBrief(max(b.Scaled(600), 30) * execsPerSecond)
	})
	load.Go(func() {
		wait.UntilWithContext(loaded, func(context.Context) { assert.NoError(b, w.Match(needle, fmt.Sprint("filler-", time.Now().Unix()))) }, time.Second)
	})
	requests, outages := b.startOwner(loaded, w, func() {
		_, mib := b.Usage(agent.PID())
		rss = append(rss, int(1024*mib))
	})
	load.Wait()
	b.OK(b.Ctx.Err())
	median := func(kib []int) int { return slices.Sorted(slices.Values(kib))[len(kib)/2] }
	return report.Section{
		Title: "Under load", Columns: []string{"before", "after"},
		Result: fmt.Sprintf("Under load, the agent stores a request after %s in the median, and after %s at most.",
			report.Time(report.Median(requests)), report.Time(slices.Max(requests))),
		How: fmt.Sprintf("Each second, %.0f processes start and the configuration changes. Of %d requests, %d follow an outage of the API server.",
			rate, len(requests), outages),
		Rows: []report.Row{
			growthRow("RSS in KiB, median of each half", median(rss[:len(rss)/2]), median(rss[len(rss)/2:]), 2048),
			growthRow("goroutines", before, agent.Goroutines(), 12),
		},
	}
}

func growthRow(what string, before, after, limit int) report.Row {
	return report.Row{What: what, Cells: []string{strconv.Itoa(before), strconv.Itoa(after)}, Budget: fmt.Sprintf("+%d", limit), Missed: after-before > limit}
}

// startOwner starts the owner's program until the load ends, and every 20 s during an outage. It
// returns the times from the program's start, or from the outage's end, to the request.
func (b bench) startOwner(loaded context.Context, w *workstation.Fixture, afterEach func()) (requests []time.Duration, outages int) {
	for up := time.Now(); loaded.Err() == nil; {
		b.OK(w.Await(b.Ctx, "armed"))
		outage := time.Since(up) > 20*time.Second
		if outage {
			up, outages = time.Now(), outages+1
			b.OK(w.ControlPlane.StopAPIServer())
		}
		began, cmd := time.Now(), b.startIdle(w.Owner)
		if outage {
			b.Wait(5 * time.Second)
			b.OK(w.ControlPlane.StartAPIServer())
			began = time.Now()
		}
		b.OK(w.Await(b.Ctx, "requested"))
		requests = append(requests, time.Since(began))
		end(cmd)
		afterEach()
		b.OK(w.Clear(b.Ctx))
	}
	return requests, outages
}
