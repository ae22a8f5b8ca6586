package main

import (
	"fmt"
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

// wholeNight simulates each office, without the optional fields and with them.
func wholeNight(t *testing.T, machines int) nightResult {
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
	result := nightResult{Machines: machines}
	for i, office := range all {
		row := reports[i*len(fields):][:len(fields)]
		result.add(office.title, row)
		for _, r := range row {
			assert.Empty(t, r.Out, office.title)
		}
		for n, least := range office.reaches {
			assert.GreaterOrEqual(t, row[n+1].share(), least, office.title)
		}
	}
	return result
}

type nightResult struct {
	Machines int
	// ByDefault and WithBoth are each office's share of hours lent, without and with the two fields.
	ByDefault, WithBoth []float64
	Rows                string
}

// add adds an office, with one report for each of the three settings.
func (n *nightResult) add(title string, reports []report) {
	n.ByDefault = append(n.ByDefault, reports[0].share())
	n.WithBoth = append(n.WithBoth, reports[2].share())
	for i, settings := range []string{"default", "`wakeOnLAN`", "`wakeOnLAN`, `lendWhileLocked`"} {
		r := reports[i]
		n.Rows += fmt.Sprintf("| %s | %s | %.1f %% | %.0f | %.1f |\n", title, settings, r.share(), r.weekly(r.Awake), r.Harm.Minutes())
		title = ""
	}
}
