// Command controller measures the controller's resources at rest and its latency, and compares both
// with other programs in the same run. It writes the results to bin/bench/controller.md, and
// fails if a budget is missed. It waits until the machine is idle.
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
//
// To compare two versions, build the other controller, and run both in turns:
//
//	go run ./test/bench/controller -only=nodes -machines=10 -controller=/tmp/old
//	go run ./test/bench/controller -only=nodes -machines=10
package main

import (
	"flag"
	"os"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/require"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/test/bench/report"
)

func main() {
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard()) // requests that are cancelled at the end of a section
	flags := flag.NewFlagSet("controller", flag.ExitOnError)
	program := flags.String("controller", "", "the program to measure; default: built from ./cmd/5spot-controller")
	machines := flags.Int("machines", 1000, "ScheduledMachines of the fleet, which all parts but exec use; at least 30 are created")
	profiles := flags.String("profiles", "", "directory for CPU profiles of the management API server during each round of the burst")
	informers := flags.String("informers", "", "run the peer at rest with this kubeconfig; the arguments are those of the child clusters")
	report.Main("controller", flags, func(b report.Bench) {
		if *informers != "" {
			runInformers(b, *informers, flags.Args())
			return
		}
		require.Empty(b, flags.Args(), "this program takes only flags; see -help")
		if *profiles != "" {
			b.OK(os.MkdirAll(*profiles, 0o750))
		}
		var shared fleet
		onFleet := func(measure func(fleet) report.Section) func(report.Bench) report.Section {
			return func(part report.Bench) report.Section {
				if shared.env == nil {
					shared = startFleet(b, *program, *machines)
					shared.profiles = *profiles
				}
				shared.T = part.T
				return measure(shared)
			}
		}
		b.OK(b.Write("Controller benchmarks", map[string]func(report.Bench) report.Section{
			"exec": func(part report.Bench) report.Section { return endToEnd(part, *program) },
			"rest": onFleet(fleet.atRest), "burst": onFleet(fleet.burst), "node": onFleet(fleet.fullNode), "nodes": onFleet(fleet.fullNodes),
		}, "exec", "rest", "burst", "node", "nodes"))
	})
}
