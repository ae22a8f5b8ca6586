// Command agent measures the cost and latency of the agent, and compares both with other programs
// in the same run. It writes the results to docs/benchmarks/agent.md, and fails if a budget is
// missed that is not listed in accepted.tsv with a reason. It needs root, forkstat, extrace, pgrep
// and an idle machine. With -only stress it runs the agent under load for ten minutes instead.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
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

func command(ctx context.Context) error {
	out := flag.String("out", "docs/benchmarks/agent.md", "file to write")
	accepted := flag.String("accepted", "test/bench/agent/accepted.tsv", "budgets that may be missed, with the reason")
	scale := flag.Float64("scale", 1, "how much to measure; below 1 is a trial run")
	only := flag.String("only", "", "measure and print only this: seen, annotated, lost, exec, sweep, rest or stress")
	watchOnly := flag.Bool("agent", false, "run the agent that is measured")
	typed := flag.Bool("typed", false, "run the program to compare with at rest; the arguments are a kubeconfig and a Node")
	pacer := flag.Int("pacer", 0, "start that many processes at a constant rate")
	flag.Parse()
	switch {
	case *pacer > 0:
		return pace(*pacer, flag.Args())
	case *watchOnly:
		watchExecs(ctx)
		return nil
	case *typed:
		return keepNode(ctx, flag.Arg(0), flag.Arg(1))
	}
	ctrl.SetLogger(logr.Discard())
	return measure(ctx, *only, *out, *accepted, *scale)
}

func measure(ctx context.Context, only, out, accepted string, scale float64) error {
	dir, err := os.MkdirTemp("", "bench-agent-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	b := bench{dir: dir}
	if b.needle, err = workstation.CopyOfSleep(dir, needle); err != nil {
		return err
	}
	all := []report.Measurement{b.execToSeen, inCluster(execToAnnotated), b.lostByLifetime, b.cpuPerExec, sweepCost, inCluster(idleCost)}
	if only != "" {
		n := slices.Index([]string{"seen", "annotated", "lost", "exec", "sweep", "rest", "stress"}, only)
		if n < 0 {
			return fmt.Errorf("-only %s: see -help", only)
		}
		all, out = append(all, inCluster(b.stress))[n:n+1], os.DevNull
	}
	return report.Report{
		Title: "What the agent costs, and how quick it is", Target: "bench-agent", Measurements: all, Partial: only != "",
	}.Write(ctx, out, accepted, scale)
}
