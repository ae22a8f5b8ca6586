// Command month simulates workstations that are lent for four weeks, with the product's own
// controllers in virtual time. It prints what the month was worth, and fails when an invariant is
// violated, with the seed and the story that led to it:
//
//	go run ./test/bench/month -seeds 3 -machines 50
//	go run ./test/bench/month -seed 17 -machines 10 -faults -trace ws-03
//
// With -out it runs everything that docs/benchmarks/month.md shows, and writes that page.
package main

import (
	"flag"
	"os"
	"runtime/debug"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// garbage is GOGC: a month makes gigabytes of short-lived copies and keeps little.
const garbage = 400

func main() {
	flags := flag.NewFlagSet("month", flag.ExitOnError)
	out := flags.String("out", "", "run everything, and write this page")
	seed := flags.Uint64("seed", 1, "first seed")
	seeds := flags.Int("seeds", 1, "how many seeds")
	machines := flags.Int("machines", 10, "workstations")
	faults := flags.Bool("faults", false, "have calls fail, child clusters go away and controllers die")
	after := flags.String("after-reclaim", "", "spec.afterReclaim; empty: the product's default")
	trace := flags.String("trace", "", "print the story of one machine, ws-01 for example")
	_ = flags.Parse(os.Args[1:]) // it exits
	os.Args = os.Args[:1]        // package testing has flags of its own
	debug.SetGCPercent(garbage)
	ctrl.SetLogger(logr.Discard())
	asked := variant{
		seed: *seed, seeds: *seeds, machines: *machines, faults: *faults,
		options: options{AfterReclaim: v1alpha1.AfterReclaim(*after), Options: sim.Options{Trace: *trace}},
	}
	bubble(func(t *testing.T) {
		if *out != "" {
			writePage(t, *out)
			return
		}
		asked.run(t)
		asked.print()
	})
}

// bubble runs a function as a test, because virtual time is only to be had there, and exits.
func bubble(run func(*testing.T)) {
	everything := func(string, string) (bool, error) { return true, nil }
	testing.Main(everything, []testing.InternalTest{{Name: "month", F: run}}, nil, nil)
}
