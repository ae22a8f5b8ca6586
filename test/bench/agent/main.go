// Command agent measures the cost and latency of the agent, and compares both with other programs
// in the same run. It writes the results to bin/bench/agent.md, and fails if a budget is
// missed. It needs root, forkstat, extrace, pgrep, GNU sleep and an idle machine. With -only stress it
// runs the agent under load for ten minutes instead.
package main

import (
	"flag"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/bench/report"
)

func main() {
	flags := flag.NewFlagSet("agent", flag.ExitOnError)
	watchOnly := flags.Bool("agent", false, "run the agent that is measured")
	typed := flags.Bool("typed", false, "run the program to compare with at rest; the arguments are a kubeconfig and a Node")
	pacer := flags.Int("pacer", 0, "start that many processes at a constant rate")
	ctrl.SetLogger(logr.Discard())
	report.Main("agent", flags, func(parent report.Bench) {
		switch b := (bench{parent}); {
		case *pacer > 0:
			b.pace(*pacer, flags.Args())
		case *watchOnly:
			b.watchExecs()
		case *typed:
			b.keepNode(flags.Arg(0), flags.Arg(1))
		default:
			b.OK(b.Write("Agent benchmarks", map[string]func(report.Bench) report.Section{
				"seen": part(bench.execToSeen), "annotated": part(bench.execToAnnotated), "lost": part(bench.lostByLifetime),
				"exec": part(bench.cpuPerExec), "poll": part(bench.pollCost), "rest": part(bench.idleCost), "stress": part(bench.stress),
			}, "seen", "annotated", "lost", "exec", "poll", "rest"))
		}
	})
}

func part(measure func(bench) report.Section) func(report.Bench) report.Section {
	return func(b report.Bench) report.Section { return measure(bench{b}) }
}
