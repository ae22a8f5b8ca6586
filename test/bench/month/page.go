package main

import (
	_ "embed"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

//go:embed assumptions.md
var assumptions string

// writePage runs everything that the page shows.
func writePage(t *testing.T, out string) {
	habits := []*variant{
		{name: "as installed"},
		{name: "`returnAfter: 4h`", options: options{ReturnAfter: "4h"}},
		{name: "`afterReclaim: DisableSchedule`", options: options{AfterReclaim: v1alpha1.DisableSchedule}},
		{name: "the same, and an administrator enables every schedule on Monday mornings", options: options{
			AfterReclaim: v1alpha1.DisableSchedule, Administrator: 7 * 24 * time.Hour,
		}},
	}
	for _, v := range habits {
		v.seed, v.seeds, v.machines = 1, 1, 50
		v.run(t)
		v.print()
	}
	faults := &variant{name: "with faults", seed: 1, seeds: 10, machines: 10, faults: true}
	faults.run(t)
	faults.print()
	page := strings.Join([]string{
		"<!-- Written by `make month`. -->", "# A simulated month", "",
		figures(habits), invariants(faults), breakdowns(t), assumptions,
	}, "\n")
	if t.Failed() {
		return // figures of a broken run are not kept
	}
	if err := os.WriteFile(out, []byte(page), 0o600); err != nil {
		t.Fatal(err)
	}
}

func figures(variants []*variant) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d workstations, four weeks. The owners behave the same in every row.\n\n", variants[0].machines)
	b.WriteString("| | harvest | harm, minutes | out for good | joins per machine | reclaims per machine |\n|---|---|---|---|---|---|\n")
	for _, v := range variants {
		sum := v.total()
		fmt.Fprintf(&b, "| %s | %.1f %% | %.0f | %s | %.1f | %.1f |\n", v.name, sum.harvest(), sum.minutes(v.seeds),
			lost(sum), sum.perMachine(sum.joins), sum.perMachine(sum.reclaims))
	}
	return b.String()
}

func lost(sum total) string {
	if len(sum.out) == 0 {
		return "none"
	}
	var causes []string
	for _, cause := range slices.Sorted(maps.Keys(sum.out)) {
		causes = append(causes, fmt.Sprintf("%.0f %%: %s", 100*sum.perMachine(sum.out[cause]), cause))
	}
	return strings.Join(causes, "; ")
}

func invariants(v *variant) string {
	var b strings.Builder
	fmt.Fprintf(&b, "## Invariants\n%d seeds with %d workstations and faults, %.0f reclaims in all.\n\n| what must always hold | violated |\n|---|---|\n",
		v.seeds, v.machines, float64(v.total().reclaims))
	for _, rule := range sim.Rules() {
		count := "never"
		if n := v.total().violations[rule]; n > 0 {
			count = fmt.Sprintf("%d times", n)
		}
		fmt.Fprintf(&b, "| %s | %s |\n", rule, count)
	}
	return b.String()
}

// breakdowns runs the incidents and the rush.
func breakdowns(t *testing.T) string {
	var b strings.Builder
	b.WriteString(`## When something breaks
Each row is a world of five workstations that all suffer the incident. Four owners start the program
1 s, 1, 6 and 40 minutes later. After two hours they close it, and an administrator repairs what is
marked with \*. The figures are those of the worst host. The run fails if one stays out.

| incident | containers beside the program | lent again after the two hours | Machines created |
|---|---|---|---|
`)
	for _, i := range incidents() {
		t.Run(i.name, func(t *testing.T) {
			o := i.try(t)
			if i.repair != nil {
				i.name += ` \*`
			}
			fmt.Fprintf(&b, "| %s | %.1f s | %.0f min | %d |\n", i.name, o.beside.Seconds(), o.back.Minutes(), o.joins)
		})
	}
	r := rush(t, 500)
	fmt.Fprintf(&b, "\n%d machines that are due at the same moment all run pods after %.0f minutes. One alone is Active after\n"+
		"%.0f s, so the budget with k0smotron's five workers is %.0f minutes.\n", r.machines, r.all.Minutes(), r.alone.Seconds(), r.budget().Minutes())
	return b.String()
}
