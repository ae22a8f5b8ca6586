// Command month simulates workstations that are lent for four weeks, with the product's own
// controllers in virtual time. It prints what the month was worth, and fails when an invariant is
// violated, with the seed and the story that led to it:
//
//	go run ./test/bench/month -seeds 3 -machines 50
//	go run ./test/bench/month -seed 17 -machines 10 -faults -trace ws-03
//
// With -out it runs everything that bin/bench/month.md shows, and writes that page.
package main

import (
	"flag"
	"os"
	"regexp"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
)

func main() {
	flags := flag.NewFlagSet("month", flag.ExitOnError)
	out := flags.String("out", "", "run everything, and write this page")
	o := options{name: "run", days: days}
	seeds := flags.Int("seeds", 1, "how many seeds")
	flags.Uint64Var(&o.Seed, "seed", 1, "first seed")
	flags.IntVar(&o.machines, "machines", 10, "workstations")
	flags.BoolVar(&o.Faults, "faults", false, "have calls fail, child clusters go away and controllers die")
	flags.StringVar((*string)(&o.AfterReclaim), "after-reclaim", "", "spec.afterReclaim; empty: the product's default")
	flags.StringVar(&o.Trace, "trace", "", "print the story of one machine, ws-01 for example")
	flags.BoolVar(&o.wake, "wake", false, "set spec.wakeOnLAN")
	flags.BoolVar(&o.whileLocked, "lend-while-locked", false, "set spec.lendWhileLocked")
	flags.DurationVar(&o.suspendAfter, "suspend-after", 0, "idle time after which desktops suspend; 0: never")
	flags.Float64Var(&o.neverClose, "never-close", 0, "share of the owners who never close the program, 0 to 1")
	flags.Float64Var(&o.laptops, "laptops", 0, "share of the hosts with a battery, 0 to 1")
	flags.Float64Var(&o.neverWake, "never-wake", 0, "share of the hosts that ignore Wake-on-LAN, 0 to 1")
	flags.DurationVar(&o.offAfter, "off-after", 0, "have every owner switch off this long after closing the program")
	flags.BoolVar(&o.work, "work", false, "give the cluster work on two nights of five")
	flags.BoolVar(&o.forWork, "wake-for-work", false, "with -work, open the schedule only for it")
	_ = flags.Parse(os.Args[1:]) // it exits
	os.Args = os.Args[:1]        // package testing has flags of its own
	ctrl.SetLogger(logr.Discard())
	// Only a test can have virtual time.
	testing.Main(regexp.MatchString, []testing.InternalTest{{Name: "month", F: func(t *testing.T) {
		if *out != "" {
			writePage(t, *out)
			return
		}
		simulateSeeds(t, o, *seeds)
	}}}, nil, nil)
}
