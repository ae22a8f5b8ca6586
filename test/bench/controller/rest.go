package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

const (
	restShare = 0.02
	restRSS   = 150 << 10 // KiB
	// settleTime is the time in which the controller completes the work that starting the fleet has
	// caused. That includes the first renewal of each agent, which is a change of its state.
	settleTime = reclaim.RenewInterval + heartbeatInterval
)

// atRest measures the controller while there are only heartbeats.
func (f *fleet) atRest(ctx context.Context, scale float64) (report.Section, error) {
	s := report.Section{
		Title: "At rest",
		How: fmt.Sprintf("%d ScheduledMachines with their Machines and Nodes in %d child clusters, all in schedule. "+
			"The child clusters are one real control plane behind %d proxies that each list their own Nodes. Every kubelet renews its lease every 10 s, every agent its state every 50 s.",
			len(f.machines), clusters, clusters),
		Columns: []string{"of one processor", "RSS", "watched for"},
	}
	for i, habit := range []struct {
		what string
		nth  int
	}{
		{"controller at rest; kubelets report every 5 min, as they do while nothing changes", 30},
		{"controller at rest; kubelets report every 10 s", 1},
	} {
		row, missed, err := f.restRow(ctx, kubelets{f, habit.nth}, time.Duration(float64(2*time.Minute)*scale))
		if err != nil {
			return s, err
		}
		row.What = habit.what
		if i == 0 {
			row.Budget, row.Missed = "< 2 %, ≤ 150 MiB", missed
		}
		s.Rows = append(s.Rows, row)
	}
	// The following measurements run without heartbeats.
	err := each(ctx, f.machines, func(ctx context.Context, l lent) error { return f.reportAgent(ctx, l, "") })
	return s, errors.Join(err, report.Wait(ctx, heartbeatInterval))
}

func (f *fleet) restRow(ctx context.Context, k kubelets, watched time.Duration) (_ report.Row, missed bool, err error) {
	stop := k.run(ctx)
	defer func() { err = errors.Join(err, stop()) }()
	if err := report.Wait(ctx, min(settleTime, watched)); err != nil {
		return report.Row{}, false, err
	}
	before, began := report.ProcessorTime(f.controller.PID()), time.Now()
	if err := report.Wait(ctx, watched); err != nil {
		return report.Row{}, false, err
	}
	share := float64(report.ProcessorTime(f.controller.PID())-before) / float64(time.Since(began))
	rss, err := report.RSS(f.controller.PID())
	return report.Row{Cells: []string{
		fmt.Sprintf("%.2f %%", 100*share), fmt.Sprintf("%.1f MiB", float64(rss)/1024), watched.String(),
	}}, share >= restShare || rss > restRSS, err
}
