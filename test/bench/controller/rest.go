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
	rest := f.measureRest()
	// The following measurements run without heartbeats.
	machines := slices.Concat(f.byCluster...)
	f.OK(each(writers, machines, func(l lent) error { return f.reportAgent(l, "") }))
	f.settle()
	return report.Section{
		Title: "At rest",
		How: fmt.Sprintf("%d ScheduledMachines with their Machines and Nodes in %d child clusters, all in schedule. "+
			"The child clusters are one real control plane behind %d proxies that each list their own Nodes. Every kubelet renews its lease every 10 s and reports every 5 min, and every agent renews its state every 50 s, the shorter of its two intervals. The share is the mean of %d s.",
			len(machines), clusters, clusters, f.Scaled(120)),
		Columns: []string{"share of one processor", "RSS"},
		Rows: []report.Row{report.Row{
			What: "controller at rest", Cells: []string{fmt.Sprintf("%.2f %%", rest.Percent), fmt.Sprintf("%.1f MiB", rest.RSS)},
		}.Within("< 2 %, ≤ 150 MiB", rest.Percent < 2 && rest.RSS <= 150)},
	}
}

// measureRest has the kubelets update their Nodes with every 30th heartbeat, as real ones do while
// nothing changes.
func (f fleet) measureRest() report.Rest {
	const nth = 30
	var kubelets errgroup.Group
	defer func() { f.OK(kubelets.Wait()) }()
	stop := make(chan struct{})
	defer close(stop)
	for _, machines := range f.byCluster {
		kubelets.Go(func() error { return f.heartbeat(machines, nth, stop) })
	}
	// The first renewal of an agent is a change of its state.
	f.Wait(time.Duration(f.Scaled(int(reclaim.RenewInterval + heartbeatInterval))))
	return f.AtRest(f.controller.PID())[0]
}
