package main

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/bench/report"
)

// fullNode measures the removal of single full Nodes.
func (f fleet) fullNode() report.Section {
	machines := named(removalCluster, "full", f.Scaled(30))
	f.lend(machines)
	var ours, bare []time.Duration
	for _, l := range machines {
		ours = append(ours, f.removeOne(l))
		f.awaitPhase(l, v1alpha1.PhaseDisabled) // so that the next removal is the only one
		bare = append(bare, f.removeBare(f.bareDeletes))
	}
	return report.Section{
		Title: "A full Node",
		How: fmt.Sprintf("%d pods on the Node. The time is measured from the answer to the PATCH of the annotation until watches have reported the deletion "+
			"timestamp of the last pod and the deletion of the Node. For comparison, on Nodes with the same pods: one list and %d concurrent DELETEs in a loop, in turns with the controller, and "+
			"kubectl, which does not delete the Node.", podsPerNode, parallelDeletes),
		Columns: report.LatencyColumns(),
		Rows: []report.Row{
			report.LatencyRow("controller, a full Node", ours).Within("p50 ≤ 2 × bare deletes", report.Median(ours) <= 2*report.Median(bare)),
			report.LatencyRow("bare parallel deletes", bare),
			report.LatencyRow("`kubectl drain --disable-eviction --force --grace-period=0`", []time.Duration{f.removeBare(f.drain)}),
		},
		Plot: report.Percentiles{{Name: "controller", All: ours}, {Name: "bare parallel deletes", All: bare}}.Markdown(),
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
	ours, bare := named(removalCluster, "full-node", n), named("", "bare-full-node", n)
	f.lend(ours)
	took := f.removeAtOnce(ours, f.annotate)
	f.OK(each(writers, bare, f.register))
	peer := f.removeAtOnce(bare, f.bareDeletes)
	return report.Section{
		Title: "Full Nodes at once",
		How: fmt.Sprintf("%d Nodes of one child cluster with %d pods each, annotated at once. The time is measured from the first annotation until a watch "+
			"reports the deletion of the Node. For comparison, a loop deletes the same number of Nodes with their pods.", n, podsPerNode),
		Columns: report.LatencyColumns(),
		Rows: []report.Row{
			report.LatencyRow("controller, full Nodes at once", took).Within("slowest ≤ bare deletes", slices.Max(took) <= slices.Max(peer)),
			report.LatencyRow("bare deletes of full Nodes at once", peer),
		},
	}
}

// removeAtOnce fills Nodes and removes them. It returns the time at which each was deleted.
func (f fleet) removeAtOnce(all []lent, remove func(lent) error) []time.Duration {
	defer f.fill(all...)()
	awaitGone := f.follow(f.env.ChildAdmin, &corev1.NodeList{}, len(all), gone)
	began := time.Now()
	f.OK(each(writers, all, remove))
	return awaitGone(began)
}
