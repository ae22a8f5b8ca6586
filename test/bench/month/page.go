package main

import (
	_ "embed"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

//go:embed assumptions.md
var assumptions string

// legend explains the columns of the first table.
const legend = `
- *Harvest* counts only hours in which a workstation is on and the listed program is closed, while
  its owner is away and the schedule is open. It is the share of those in which the Node took pods
  and the agent was armed. It shows what holds and joins cost, not what a fleet yields.
- *Harm* is the time in which pods ran beside the owner's program (from the sixth second on), or
  outside the schedule and its grace period, on all machines together. A program that is left open
  at a locked desk does not count if the machine is lent while locked.
- A machine is *out for good* if it is disabled at the end, or is not lent within three more days
  on which its host is on and idle.
`

// writePage runs everything that the page shows.
func writePage(t *testing.T, out string) {
	page := strings.Join([]string{
		"<!-- Written by `make month`. -->", "# A simulated month", "",
		wholeNight(t, 15), onlyForWork(t, 15), figures(t, 20), invariants(t, 10, 10), breakdowns(t), assumptions,
	}, "\n")
	if !t.Failed() { // figures of a broken run are not kept
		require.NoError(t, os.WriteFile(out, []byte(page), 0o600))
	}
}

func figures(t *testing.T, machines int) string {
	text := fmt.Sprintf("## After a reclaim\n%d workstations of the first office, four weeks, without the two fields. The owners behave the same\nin every row.\n\n%s", machines, header)
	for _, o := range []options{
		{name: "as installed"},
		{name: "`returnAfter: 4h`", ReturnAfter: "4h"},
		{name: "`afterReclaim: DisableSchedule`", AfterReclaim: v1alpha1.DisableSchedule},
		{name: "the same, and an administrator enables every schedule on Monday mornings", AfterReclaim: v1alpha1.DisableSchedule, Administrator: 7 * 24 * time.Hour},
	} {
		o.Seed, o.machines, o.days = 1, machines, days
		text += simulateSeeds(t, o, 1)[0].row(o.name)
	}
	return text + legend
}

func invariants(t *testing.T, seeds, machines int) string {
	reclaims := 0
	for _, r := range simulateSeeds(t, options{name: "with faults", Options: sim.Options{Seed: 1, Faults: true}, machines: machines, days: days}, seeds) {
		reclaims += r.Reclaims
	}
	text := fmt.Sprintf("## Invariants\nThese rules held in %d runs with %d workstations and the faults below, with %d reclaims in all:\n\n",
		seeds, machines, reclaims)
	for _, rule := range sim.Rules() {
		text += fmt.Sprintf("- %s\n", rule) // a violation fails the run, and then no page is written
	}
	return text + `
The time limits exclude outages of an API server or the controller, except for the rule that names
them. The limit for pods beside a program also excludes the first minute of a Node without an agent.
`
}

// breakdowns runs the incidents and the rush.
func breakdowns(t *testing.T) string {
	var b strings.Builder
	b.WriteString(`## When something breaks
Unless a row differs, it is a world of five workstations that all suffer the incident. Four owners start the program
1 s, 1, 6 and 40 minutes later. After two hours they close it, and an administrator repairs what is
marked with \*. The time until a host is lent again counts from then. The figures are those of the
worst host, and the run fails if one stays out.

| incident | how long pods ran beside the program | time until the host is lent again | Machines created for it |
|---|---|---|---|
`)
	for _, i := range incidents() {
		t.Run(i.name, func(t *testing.T) {
			o := i.try(t)
			if i.repair != nil || i.restore != nil {
				i.name += ` \*`
			}
			fmt.Fprintf(&b, "| %s | %.1f s | %.0f min | %d |\n", i.name, o.beside.Seconds(), o.back.Minutes(), o.joins)
		})
	}
	return b.String() + rush(t, 500) + refusals(t, 160, 240)
}

// rush lets machines be due at the same moment.
func rush(t *testing.T, machines int) (text string) {
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		first := w.Add("first")
		alone := w.Await("one machine is Active", time.Minute, func() bool { return first.Phase() == v1alpha1.PhaseActive })
		budget := alone * time.Duration(machines) / 5
		all := awaitLent(w, addHosts(w, machines), budget)
		text = fmt.Sprintf("\n%d machines that are due at the same moment all run pods after %.0f minutes. One alone is Active after\n"+
			"%.0f s, so the budget with k0smotron's five workers is %.0f minutes.\n", machines, all.Minutes(), alone.Seconds(), budget.Minutes())
	})
	return text
}
