// Command agent measures the cost and latency of the agent, and compares both with other programs
// in the same run. It writes the results to docs/benchmarks/agent.md, and fails if a budget is
// missed that is not listed in accepted.tsv with a reason. It needs root, forkstat, extrace, pgrep
// and an idle machine. With -only stress it runs the agent under load for ten minutes instead.
package main

import (
	"context"
	"flag"
	"os"
	"os/signal"
	"regexp"
	"syscall"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/bench/report"
)

func main() {
	flags := flag.NewFlagSet("agent", flag.ExitOnError)
	out := flags.String("out", "docs/benchmarks/agent.md", "file to write")
	accepted := flags.String("accepted", "test/bench/agent/accepted.tsv", "budgets that may be missed, with the reason")
	scale := flags.Float64("scale", 1, "how much to measure; below 1 is a trial run")
	only := flags.String("only", "", "measure and print only this: seen, annotated, lost, exec, poll, rest or stress")
	watchOnly := flags.Bool("agent", false, "run the agent that is measured")
	typed := flags.Bool("typed", false, "run the program to compare with at rest; the arguments are a kubeconfig and a Node")
	pacer := flags.Int("pacer", 0, "start that many processes at a constant rate")
	_ = flags.Parse(os.Args[1:]) // it exits
	os.Args = os.Args[:1]        // package testing has flags of its own
	ctrl.SetLogger(logr.Discard())
	// As a test, a measurement ends at its first error, and what it has started is stopped.
	testing.Main(regexp.MatchString, []testing.InternalTest{{Name: "agent", F: func(t *testing.T) {
		ctx, stop := signal.NotifyContext(t.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		switch b := (bench{T: t, ctx: ctx, scale: *scale}); {
		case *pacer > 0:
			b.pace(*pacer, flags.Args())
		case *watchOnly:
			b.watchExecs()
		case *typed:
			b.keepNode(flags.Arg(0), flags.Arg(1))
		default:
			b.measure(*only, *out, *accepted)
		}
	}}}, nil, nil)
}

func (b bench) measure(only, out, accepted string) {
	all := map[string]func(bench) report.Section{
		"seen": bench.execToSeen, "annotated": bench.execToAnnotated, "lost": bench.lostByLifetime, "exec": bench.cpuPerExec,
		"poll": bench.pollCost, "rest": bench.idleCost, "stress": bench.stress,
	}
	names := []string{"seen", "annotated", "lost", "exec", "poll", "rest"}
	if only != "" {
		names, out = []string{only}, os.DevNull
	}
	page := report.Report{Title: "What the agent costs, and how quick it is", Target: "bench-agent", Partial: only != ""}
	for _, name := range names {
		if all[name] == nil {
			b.Fatalf("-only %s: see -help", name)
		}
		page.Measurements = append(page.Measurements, func(context.Context, float64) (s report.Section, _ error) {
			b.part(name, func(b bench) { s = all[name](b) })
			return s, nil
		})
	}
	b.ok(page.Write(b.ctx, out, accepted, b.scale))
}
