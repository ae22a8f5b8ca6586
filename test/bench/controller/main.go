// Command controller measures the controller's resources at rest and its latency, and compares both
// with other programs in the same run. It writes the results to docs/benchmarks/controller.md, and
// fails if a budget is missed that is not listed in accepted.tsv with a reason. It needs an idle
// machine.
//
// The controller runs as a process of its own, with real API servers. The end-to-end time of a
// single workstation is measured with package testenv. All other sections use a thousand machines
// in ten child clusters. Ten control planes and Cluster API would overload a small machine, so the
// child clusters are one control plane behind ten proxies, each of which shows only the Nodes of
// its cluster, and this program simulates Cluster API and the kubelets.
//
// If the machine is overloaded, the controller cannot renew its Lease and ends, and so does the
// benchmark. For a trial run, set FIVESPOT_LEADER_ELECT=false in the environment, which the
// controller inherits.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := command(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func command(parent context.Context) (err error) {
	ctx, lost := context.WithCancelCause(parent)
	defer lost(nil)
	out := flag.String("out", "docs/benchmarks/controller.md", "file to write")
	accepted := flag.String("accepted", "test/bench/controller/accepted.tsv", "budgets that may be missed, with the reason")
	scale := flag.Float64("scale", 1, "how much to measure, and on how many machines; below 1 is a trial run")
	only := flag.String("only", "", "measure and print only this: exec, rest, burst, node or nodes")
	flag.Parse()
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard()) // requests that are cancelled at the end of a section
	f := &fleet{Environment: &testenv.Environment{}, perCluster: report.Scaled(perCluster, *scale), lost: lost}
	defer func() { err = errors.Join(err, context.Cause(ctx), f.Stop()) }()
	all := []report.Measurement{
		func(ctx context.Context, scale float64) (report.Section, error) { return endToEnd(ctx, scale, lost) },
		f.started(f.atRest), f.started(f.burst), f.started(f.removeFullNode), f.started(f.removeFullNodes),
	}
	if *only != "" {
		n := slices.Index([]string{"exec", "rest", "burst", "node", "nodes"}, *only)
		if n < 0 {
			return fmt.Errorf("-only %s: see -help", *only)
		}
		all, *out = all[n:n+1], os.DevNull
	}
	return report.Report{
		Title: "What the controller costs, and how quick it is", Target: "bench-controller", Measurements: all, Partial: *only != "",
	}.Write(ctx, *out, *accepted, *scale)
}
