package main

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// days are four weeks.
const days = 28

// variant is a month that is simulated with several seeds.
type variant struct {
	name            string
	seed            uint64
	seeds, machines int
	faults          bool
	options         options

	reports []*report
}

// run simulates all seeds, as many at a time as there are processors. An invariant that is violated
// and not known to be fails the test.
func (v *variant) run(t *testing.T) {
	v.reports = make([]*report, v.seeds)
	t.Run(v.name, func(t *testing.T) {
		for i := range v.reports {
			o := v.options
			o.Seed, o.machines, o.days = v.seed+uint64(i), v.machines, days
			if v.faults {
				o.Faults = sim.DefaultFaults()
			}
			t.Run(fmt.Sprintf("seed %d", o.Seed), func(t *testing.T) {
				t.Parallel()
				v.reports[i] = simulate(t, o)
			})
		}
	})
}

// total are the figures of all seeds together.
type total struct {
	idle, lent, harm, worst time.Duration
	machines                int
	joins, reclaims         int
	out                     map[string]int
	unused                  map[v1alpha1.Phase]time.Duration
	violations              map[sim.Rule]int
}

func (v *variant) total() total {
	sum := total{out: map[string]int{}, unused: map[v1alpha1.Phase]time.Duration{}, violations: map[sim.Rule]int{}}
	for _, r := range v.reports {
		if r == nil {
			continue // this seed failed
		}
		sum.idle += r.Idle
		sum.lent += r.Lent
		sum.harm += r.Harm
		sum.worst = max(sum.worst, r.Harm)
		sum.machines += r.Machines
		sum.joins += r.Joins
		sum.reclaims += r.Reclaims
		for cause, count := range r.Out {
			sum.out[cause] += count
		}
		for phase, unused := range r.Unused {
			sum.unused[phase] += unused
		}
		for _, violation := range r.Violations {
			sum.violations[violation.Rule]++
		}
	}
	return sum
}

// harvest is the share of the idle time in which machines were lent, in percent.
func (s total) harvest() float64 { return 100 * s.lent.Hours() / max(s.idle.Hours(), 1) }

// minutes returns the harm of one seed's machines, on average.
func (s total) minutes(seeds int) float64 { return s.harm.Minutes() / float64(max(seeds, 1)) }

func (s total) perMachine(count int) float64 { return float64(count) / float64(max(s.machines, 1)) }

func (v *variant) print() {
	sum := v.total()
	fmt.Printf("harvest %.1f %% of %.0f idle hours, harm %.0f minutes a month, joins %.1f and reclaims %.1f per machine\n",
		sum.harvest(), sum.idle.Hours(), sum.minutes(v.seeds), sum.perMachine(sum.joins), sum.perMachine(sum.reclaims))
	for _, phase := range slices.Sorted(maps.Keys(sum.unused)) {
		fmt.Printf("idle in phase %s: %.1f %%\n", phase, 100*sum.unused[phase].Hours()/max(sum.idle.Hours(), 1))
	}
	for _, cause := range slices.Sorted(maps.Keys(sum.out)) {
		fmt.Printf("out for good: %d of %d, %s\n", sum.out[cause], sum.machines, cause)
	}
	for _, rule := range slices.Sorted(maps.Keys(sum.violations)) {
		fmt.Printf("violated %d times: %s\n", sum.violations[rule], rule)
	}
}
