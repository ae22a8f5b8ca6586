package main

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// atRest measures the controller while there are only heartbeats.
func (f fleet) atRest() report.Section {
	usual, within := f.restRow("controller at rest; kubelets report every 5 min, as they do while nothing changes", 30)
	busy, _ := f.restRow("controller at rest; kubelets report every 10 s", 1)
	// The following measurements run without heartbeats.
	machines := slices.Concat(f.byCluster...)
	f.OK(each(writers, machines, func(l lent) error { return f.reportAgent(l, "") }))
	f.settle()
	return report.Section{
		Title: "At rest",
		How: fmt.Sprintf("%d ScheduledMachines with their Machines and Nodes in %d child clusters, all in schedule. "+
			"The child clusters are one real control plane behind %d proxies that each list their own Nodes. Every kubelet renews its lease every 10 s, every agent its state every 50 s. Each row is the mean of %d s.",
			len(machines), clusters, clusters, f.Scaled(120)),
		Columns: []string{"share of one processor", "RSS"},
		Rows:    []report.Row{usual.Within("< 2 %, ≤ 150 MiB", within), busy},
	}
}

// restRow has the kubelets update their Nodes with every nth heartbeat.
func (f fleet) restRow(what string, nth int) (_ report.Row, within bool) {
	var kubelets errgroup.Group
	defer func() { f.OK(kubelets.Wait()) }()
	stop := make(chan struct{})
	defer close(stop)
	for _, machines := range f.byCluster {
		kubelets.Go(func() error { return f.heartbeat(machines, nth, stop) })
	}
	// The first renewal of an agent is a change of its state.
	f.Wait(time.Duration(f.Scaled(int(reclaim.RenewInterval + heartbeatInterval))))
	percent, rss := f.AtRest(f.controller.PID())
	return report.Row{What: what, Cells: []string{fmt.Sprintf("%.2f %%", percent), fmt.Sprintf("%.1f MiB", rss)}}, percent < 2 && rss <= 150
}
