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
	ours, bare := f.measureRest()
	// The following measurements run without heartbeats.
	machines := slices.Concat(f.byCluster...)
	f.OK(each(writers, machines, func(l lent) error { return f.reportAgent(l, "") }))
	f.settle()
	return report.Section{
		Title: "At rest",
		Result: fmt.Sprintf("With %d lent machines, the idle controller uses %.0f MiB of memory and %.1f %% of one CPU, which is %.2f times the CPU of bare informers.",
			len(machines), ours.RSS, ours.Percent, ours.Percent/bare.Percent),
		How: fmt.Sprintf("The machines are spread over %d child clusters. These are one real control plane behind proxies, each of which lists only its own Nodes. "+
			"Every simulated kubelet renews its Lease every 10 s and reports its status every 5 minutes. Every simulated agent renews its state every 50 s, "+
			"the shorter of its two intervals. For comparison, a second process caches the same kinds of objects with controller-runtime's informers. "+
			"That process has no event handlers and no leader election. Both are measured during the same %d s.", clusters, f.Scaled(120)),
		Columns: []string{"share of one CPU", "RSS"},
		Rows: []report.Row{
			restRow("controller", ours).Within("CPU ≤ 1.5 × bare informers, RSS ≤ 150 MiB", ours.Percent <= 1.5*bare.Percent && ours.RSS <= 150),
			restRow("bare informers", bare),
		},
	}
}

func restRow(what string, r report.Rest) report.Row {
	return report.Row{What: what, Cells: []string{report.Number(r.Percent) + " %", report.Number(r.RSS) + " MiB"}}
}

// measureRest has the kubelets update their Nodes with every 30th heartbeat, as real ones do while
// nothing changes.
func (f fleet) measureRest() (controller, informers report.Rest) {
	const nth = 30
	peer := f.startInformers()
	var kubelets errgroup.Group
	defer func() { f.OK(kubelets.Wait()) }()
	stop := make(chan struct{})
	defer close(stop)
	for _, machines := range f.byCluster {
		kubelets.Go(func() error { return f.heartbeat(machines, nth, stop) })
	}
	// The first renewal of an agent is a change of its state.
	f.Wait(time.Duration(f.Scaled(int(reclaim.RenewInterval + heartbeatInterval))))
	both := f.AtRest(f.controller.PID(), peer)
	return both[0], both[1]
}
