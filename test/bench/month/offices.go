package main

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// office is what desktops and owners do at night, besides the habits in owner.go.
type office struct {
	title        string
	suspendAfter time.Duration
	// neverClose is the share of the owners who never close the program.
	neverClose float64
}

func offices() []office {
	return []office{
		{title: "desktops never suspend by themselves"},
		{title: "desktops suspend after 20 idle minutes", suspendAfter: 20 * time.Minute},
		{title: "60 % of the owners never close the program", neverClose: 0.6},
	}
}

// wholeNight returns the table of the offices, without the optional fields and with them.
func wholeNight(t *testing.T, machines int) string {
	all, fields := offices(), []options{{}, {wake: true}, {wake: true, whileLocked: true}}
	reports := make([]report, len(all)*len(fields))
	t.Run("offices", func(t *testing.T) {
		for i := range reports {
			o := fields[i%len(fields)]
			o.office, o.Seed, o.machines, o.days = all[i/len(fields)], 1, machines, days
			t.Run(o.title, func(t *testing.T) {
				t.Parallel()
				reports[i] = simulate(t, o)
			})
		}
	})
	var b strings.Builder
	fmt.Fprintf(&b, `## The whole night
The share of **all** hours with the schedule open and the owner away in which a machine was lent,
and in brackets the harm in minutes. %d workstations, four weeks. In every column the agent keeps a
lent host awake. Waking never fails here, so the last two columns are upper bounds.

| office | as installed | with `+"`wakeOnLAN` | and `lendWhileLocked`"+` |
|---|---|---|---|
`, machines)
	for i, office := range all {
		row := reports[i*len(fields):][:len(fields)]
		fmt.Fprintf(&b, "| %s |", office.title)
		for _, r := range row {
			fmt.Fprintf(&b, " %.1f %% (%.1f) |", r.share(), r.Harm.Minutes())
			assert.Empty(t, r.Out, office.title)
		}
		b.WriteString("\n")
		assert.GreaterOrEqual(t, row[len(row)-1].share(), 90.0, office.title)
	}
	return b.String() + `
The rest includes the hold after a reclaim, and the [pause](../guides/night.md#wake-hosts) before a host is woken.
`
}
