package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// burst removes a tenth of every cluster's Nodes at once.
func (f fleet) burst() report.Section {
	var ours, bare []removals
	var requests, conflicts float64
	for round := range rounds {
		var machines, peers []lent
		for _, all := range f.byCluster {
			n, namespace := max(1, len(all)/10), all[0].Namespace
			machines = append(machines, all[round*n:][:n]...)
			peers = append(peers, named(namespace, fmt.Sprint("bare-", round, "-", namespace), n)...)
		}
		before, conflictsBefore := f.requests()
		ours = append(ours, f.removeAll(fmt.Sprint("reclaims-", round), machines, f.annotate))
		for _, l := range machines {
			f.awaitPhase(l, v1beta1.PhaseDisabled) // after its events and final status
		}
		after, conflictsAfter := f.requests()
		if conflicts += conflictsAfter - conflictsBefore; round == 0 {
			requests = (after - before) / float64(len(machines))
		}

		f.OK(each(writers, peers, func(l lent) error { return errors.Join(f.env.Admin.Create(f.Ctx, machineOf(l)), f.register(l)) }))
		bare = append(bare, f.removeAll(fmt.Sprint("bare-", round), peers, func(l lent) error {
			return errors.Join(f.env.ChildAdmin.Delete(f.Ctx, nodeOf(l)), f.env.Admin.Delete(f.Ctx, machineOf(l)))
		}))
	}
	row, median, slowest := burstRow("controller", ours)
	peer, bareMedian, _ := burstRow("bare deletes", bare)
	return report.Section{
		Title: "Many reclaims at once",
		Result: fmt.Sprintf("With %d simultaneous reclaims, the last Machine is deleted after %s (%s in the slowest round), which is %s times as long as bare DELETE requests take.",
			len(ours[0].took), report.Time(median.last()), report.Time(slowest), report.Ratio(median.last(), bareMedian.last())),
		How: fmt.Sprintf("A tenth of every cluster's Nodes are annotated at once. The Nodes have no pods. The time is measured from the first annotation until a watch "+
			"reports that the DELETE of the Machine was accepted. For comparison, a loop deletes the same number of Nodes and Machines that have no "+
			"ScheduledMachine, with the same number of concurrent requests: %d. The two take turns for %d rounds, and each row shows its median round. "+
			"Requests are counted in the first round, until the phase is Disabled. "+
			"A single removal also reads and deletes its RemoteMachine. In a burst, the controller leaves these two requests to Cluster API, "+
			"which does not run in this benchmark, so the table excludes them.", writers, rounds),
		Analysis: "All processes share the machine's CPUs, so a burst lasts as long as their combined work takes. A reclaim needs four requests that bare deletes " +
			"do not: the agent annotates the Node, and the controller reads the Node, lists its pods and records the reclaim in the status of the ScheduledMachine. " +
			"The status write is the most expensive of them. The following table covers the median rounds.\n\n" +
			cpuTable(f.programs(), median.cpu, bareMedian.cpu),
		Columns: []string{"first Machine", "median", "last Machine", "time to send all requests", "last Machine of the slowest round", "machines"},
		Rows: []report.Row{row.Within("last ≤ 6 × bare deletes, slowest round ≤ 5 s", median.last() <= 6*bareMedian.last() && slowest <= 5*time.Second), peer, report.Row{
			What:  "requests to the management API server for each removal",
			Cells: []string{"", fmt.Sprintf("mean: %.1f requests; %.0f conflicts in all", requests, conflicts), "", "", "", fmt.Sprint(len(ours[0].took))},
		}.Within("≤ 10, no conflicts", requests <= 10 && conflicts == 0)},
	}
}

// removals is one round: when each Machine was deleted, and when the last request was answered.
type removals struct {
	took []time.Duration
	sent time.Duration
	// cpu is the CPU time of each program until the last Machine was deleted.
	cpu []time.Duration
}

func (r removals) last() time.Duration { return slices.Max(r.took) }

// removeAll calls remove for all machines, and measures when their Machines are deleted.
func (f fleet) removeAll(round string, all []lent, remove func(lent) error) removals {
	awaitDeleted := f.follow(f.env.Admin, machineList(), len(all), deleted)
	usedCPU, awaitProfile := f.meterCPU(f.programs()), f.profile(round)
	defer func() { f.OK(awaitProfile()) }()
	began := time.Now()
	f.OK(each(writers, all, remove))
	sent := time.Since(began)
	return removals{awaitDeleted(began), sent, usedCPU()}
}

// burstRow shows the median round.
func burstRow(what string, all []removals) (_ report.Row, median removals, slowest time.Duration) {
	slices.SortFunc(all, func(a, b removals) int { return cmp.Compare(a.last(), b.last()) })
	r, slowest := all[len(all)/2], all[len(all)-1].last()
	return report.Row{What: what, Cells: []string{
		report.Time(slices.Min(r.took)), report.Time(report.Median(r.took)), report.Time(r.last()), report.Time(r.sent), report.Time(slowest), fmt.Sprint(len(r.took)),
	}}, r, slowest
}
