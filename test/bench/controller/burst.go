package main

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// burst removes a tenth of every cluster's Nodes at once.
func (f fleet) burst() report.Section {
	var ours, bare []lent
	for _, machines := range f.byCluster {
		n, namespace := max(1, len(machines)/10), machines[0].Namespace
		ours, bare = append(ours, machines[:n]...), append(bare, named(namespace, "bare-"+namespace, n)...)
	}
	before, conflictsBefore := f.requests()
	row, last := f.burstRow("controller, a tenth of all Nodes at once", ours, f.annotate)
	for _, l := range ours {
		f.awaitPhase(l, v1alpha1.PhaseDisabled) // after its events and final status
	}
	after, conflicts := f.requests()
	requests := (after - before) / float64(len(ours))

	f.OK(each(writers, bare, func(l lent) error { return errors.Join(f.env.Admin.Create(f.Ctx, machineOf(l)), f.register(l)) }))
	peer, bareLast := f.burstRow("bare deletes of as many Nodes and Machines", bare, func(l lent) error {
		return errors.Join(f.env.ChildAdmin.Delete(f.Ctx, nodeOf(l)), f.env.Admin.Delete(f.Ctx, machineOf(l)))
	})
	return report.Section{
		Title: "Many at once",
		How: fmt.Sprintf("A tenth of every cluster's Nodes annotated at once, without pods. The time is measured from the first annotation until a watch "+
			"reports that the DELETE of the Machine was accepted. For comparison, a loop deletes the same number of Nodes and Machines that have no "+
			"ScheduledMachine, with the same number of concurrent requests: %d. Requests are counted until the phase is Disabled. One more "+
			"follows a minute later, which copies the hold to an annotation.", writers),
		Columns: []string{"first Machine", "median", "last Machine", "time to send all requests", "machines"},
		Rows: []report.Row{row.Within("last ≤ 6 × bare deletes, and ≤ 5 s", last <= min(6*bareLast, 5*time.Second)), peer, report.Row{
			What:  "requests to the management API server for each removal",
			Cells: []string{"", fmt.Sprintf("mean: %.1f requests; %.0f conflicts in all", requests, conflicts-conflictsBefore), "", "", fmt.Sprint(len(ours))},
		}.Within("≤ 10, no conflicts", requests <= 10 && conflicts == conflictsBefore)},
	}
}

// burstRow calls remove for all machines, and measures when their Machines are deleted.
func (f fleet) burstRow(what string, all []lent, remove func(lent) error) (_ report.Row, last time.Duration) {
	awaitDeleted := f.follow(f.env.Admin, machineList(), len(all), deleted)
	began := time.Now()
	f.OK(each(writers, all, remove))
	annotated, took := time.Since(began), awaitDeleted(began)
	return report.Row{What: what, Cells: []string{
		report.MS(slices.Min(took)), report.MS(report.Quantile(took, 0.5)), report.MS(slices.Max(took)), report.MS(annotated), fmt.Sprint(len(all)),
	}}, slices.Max(took)
}
