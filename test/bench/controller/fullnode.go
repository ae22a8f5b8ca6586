package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// fullNode measures the removal of single full Nodes.
func (f fleet) fullNode() report.Section {
	machines := named(removalCluster, "full", f.Scaled(30))
	f.lend(machines)
	var ours, bare []time.Duration
	for _, l := range machines {
		ours = append(ours, f.removeOne(l))
		f.awaitPhase(l, v1beta1.PhaseDisabled) // so that the next removal is the only one
		bare = append(bare, f.removeBare(f.bareDeletes))
	}
	return report.Section{
		Title: "A full Node",
		Result: fmt.Sprintf("The controller deletes a Node and its %d pods in %s, which is %s times as long as bare DELETE requests take.",
			podsPerNode, report.Time(report.Median(ours)), report.Ratio(report.Median(ours), report.Median(bare))),
		How: fmt.Sprintf("The time starts when the API server has stored the reclaim request. It ends when watches have reported the deletion of the Node and "+
			"the deletion timestamp of the last pod. For comparison, a loop lists the pods of an identical Node and deletes them with %d concurrent requests. "+
			"The loop and the controller take turns. `kubectl drain` deletes only the pods. No kubelet runs.", parallelDeletes),
		Columns: report.LatencyColumns(),
		Rows: []report.Row{
			report.LatencyRow("controller", ours).Within("median ≤ 2 × bare deletes", report.Median(ours) <= 2*report.Median(bare)),
			report.LatencyRow("bare deletes", bare),
			report.LatencyRow("`kubectl drain --disable-eviction --force --grace-period=0`", []time.Duration{f.removeBare(f.drain)}),
		},
	}
}

func (f fleet) removeOne(l lent) time.Duration {
	defer f.fill(l)()
	awaitPods, awaitNode := f.follow(f.env.ChildAdmin, &corev1.PodList{}, podsPerNode, deleted, onNode(l)), f.followNode(l.Name)
	f.OK(f.annotate(l))
	began := time.Now()
	return slices.Max(append(awaitPods(began), awaitNode(began)...))
}

// removeBare measures another way to remove the pods of a full Node.
func (f fleet) removeBare(remove func(lent) error) time.Duration {
	l := lent{Name: "bare"}
	f.OK(f.register(l))
	defer f.fill(l)()
	began := time.Now()
	f.OK(remove(l))
	return time.Since(began)
}

func (f fleet) bareDeletes(l lent) error {
	pods := f.podsOn(l)
	var group errgroup.Group
	group.Go(func() error { return f.deletePods(pods, 1) })
	group.Go(func() error { return f.env.ChildAdmin.Delete(f.Ctx, nodeOf(l)) })
	return group.Wait()
}

func (f fleet) drain(l lent) error {
	_, err := f.env.Child.RunKubectl(f.Ctx, "drain", l.Name, "--disable-eviction", "--force", "--grace-period=0")
	return err
}

// fullNodes measures the removal of many full Nodes of one child cluster at once.
func (f fleet) fullNodes() report.Section {
	n := f.Scaled(30)
	machines := named(removalCluster, "full-node", rounds*n)
	f.lend(machines)
	var ours, bare [][]time.Duration
	for round := range slices.Chunk(machines, n) {
		ours = append(ours, f.removeAtOnce(round, f.annotate))
		for _, l := range round {
			f.awaitPhase(l, v1beta1.PhaseDisabled) // so that the peer is alone
		}
		peers := named("", "bare-full-node", n)
		f.OK(each(writers, peers, f.register))
		bare = append(bare, f.removeAtOnce(peers, f.bareDeletes))
	}
	row, median := medianRound("controller", ours)
	peer, bareMedian := medianRound("bare deletes", bare)
	return report.Section{
		Title: "Many full Nodes at once",
		Result: fmt.Sprintf("When %d full Nodes are reclaimed at once, half of them are deleted within %s, compared with %s for bare DELETE requests.",
			n, report.Time(median), report.Time(bareMedian)),
		How: fmt.Sprintf("%d Nodes of one child cluster with %d pods each are annotated at once. The time is measured from the first annotation until a watch "+
			"reports the deletion of the Node. For comparison, a loop deletes the same number of Nodes with their pods. The two take turns for %d "+
			"rounds, and each row shows the middle round by its median. "+
			"Only the Nodes are timed. The controller postpones the deletes of pods, because a host kills its pods as soon as its Node is gone.", n, podsPerNode, rounds),
		Columns: append(report.LatencyColumns(), "median of each round"),
		Rows:    []report.Row{row.Within("median ≤ bare deletes", median <= bareMedian), peer},
	}
}

// medianRound returns the row and the p50 of the round whose p50 is the median.
func medianRound(what string, all [][]time.Duration) (report.Row, time.Duration) {
	var medians []string
	for _, round := range all {
		medians = append(medians, report.Time(report.Median(round)))
	}
	sorted := slices.SortedFunc(slices.Values(all), func(a, b []time.Duration) int { return cmp.Compare(report.Median(a), report.Median(b)) })
	middle := sorted[len(sorted)/2]
	row := report.LatencyRow(what, middle)
	row.Cells = append(row.Cells, strings.Join(medians, ", "))
	return row, report.Median(middle)
}

// removeAtOnce fills Nodes and removes them. It returns the time at which each was deleted.
func (f fleet) removeAtOnce(all []lent, remove func(lent) error) []time.Duration {
	defer f.fill(all...)()
	awaitGone := f.follow(f.env.ChildAdmin, &corev1.NodeList{}, len(all), gone)
	began := time.Now()
	f.OK(each(writers, all, remove))
	return awaitGone(began)
}
