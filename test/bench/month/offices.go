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
	// offAfter has every owner switch off, this long after closing the program.
	offAfter time.Duration
	// The shares of the owners who never close the program, of the hosts with a battery, and of other
	// hosts that ignore Wake-on-LAN.
	neverClose, laptops, neverWake float64
	// reaches has the least shares, in percent, with wakeOnLAN and with both fields.
	reaches [2]float64
}

func offices() []office {
	return []office{
		{title: "desktops never suspend by themselves", reaches: [2]float64{90, 90}},
		{title: "the same, and every owner switches off five minutes after closing the program", offAfter: 5 * time.Minute, reaches: [2]float64{90, 90}},
		{title: "desktops suspend after 20 idle minutes", suspendAfter: 20 * time.Minute, reaches: [2]float64{90, 90}},
		{title: "the same; 3 hosts are laptops, and 4 others never wake", suspendAfter: 20 * time.Minute, laptops: 0.2, neverWake: 0.3},
		{title: "60 % of the owners never close the program", neverClose: 0.6, reaches: [2]float64{0, 90}},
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
The first figure is the share of **all** hours with the schedule open and the owner away in which a
machine was lent. The second is the hours a week in which a host was on only because of 5-Spot. In
brackets is the harm in minutes. %d workstations, four weeks. Except in the office with laptops, waking
never fails and the agent keeps every lent host awake, so those shares are upper bounds.

| office | as installed | with `+"`wakeOnLAN` | and `lendWhileLocked`"+` |
|---|---|---|---|
`, machines)
	for i, office := range all {
		row := reports[i*len(fields):][:len(fields)]
		fmt.Fprintf(&b, "| %s |", office.title)
		for _, r := range row {
			fmt.Fprintf(&b, " %.1f %%, %.0f h (%.1f) |", r.share(), r.weekly(r.Awake), r.Harm.Minutes())
			assert.Empty(t, r.Out, office.title)
		}
		b.WriteString("\n")
		for n, least := range office.reaches {
			assert.GreaterOrEqual(t, row[n+1].share(), least, office.title)
		}
	}
	return b.String() + `
The rest includes the hold after a reclaim, and the [delay](../guides/night.md#when-a-host-is-woken) before a host is woken.
`
}
