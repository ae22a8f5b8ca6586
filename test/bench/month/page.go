package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"text/template"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	benchreport "5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/sim"
)

//go:embed page.tmpl
var pageTemplate string

// page holds the results that pageTemplate shows.
type page struct {
	Version    string
	Night      nightResult
	Work       workResult
	Holds      holdResult
	Invariants invariantResult
	Incidents  incidentResult
	Rush       rushResult
	Refusals   refusalResult
}

// writePage runs everything that the page shows.
func writePage(t *testing.T, out string) {
	p := page{
		Version: benchreport.DescribeVersion(t.Context()),
		Night:   wholeNight(t, 15), Work: onlyForWork(t, 15), Holds: compareHolds(t, 20), Invariants: invariants(t, 10, 10),
		Incidents: breakdowns(t), Rush: rush(t, 500), Refusals: refusals(t, 160, 240),
	}
	if !t.Failed() { // the page states that all checks have passed
		require.NoError(t, os.MkdirAll(filepath.Dir(out), 0o755))
		require.NoError(t, os.WriteFile(out, p.render(t), 0o600))
	}
}

func (p page) render(t *testing.T) []byte {
	parsed, err := template.New("page").Funcs(template.FuncMap{
		"whole": func(value float64) string { return fmt.Sprintf("%.0f", value) },
		"span":  func(all []float64) string { return fmt.Sprintf("%.0f to %.0f", slices.Min(all), slices.Max(all)) },
	}).Parse(pageTemplate)
	require.NoError(t, err)
	var text bytes.Buffer
	require.NoError(t, parsed.Execute(&text, p))
	return text.Bytes()
}

type holdResult struct {
	Machines int
	// ByDefault and Disabled are the harvest in percent, with Return and with DisableSchedule.
	ByDefault, Disabled float64
	Table               string
}

func compareHolds(t *testing.T, machines int) holdResult {
	result := holdResult{Machines: machines, Table: header}
	addRow := func(o options) (harvest float64) {
		o.Seed, o.machines, o.days = 1, machines, days
		r := simulateSeeds(t, o, 1)[0]
		result.Table += r.row(o.name)
		return 100 * r.Lent.Hours() / r.Idle.Hours()
	}
	result.ByDefault = addRow(options{name: "default"})
	addRow(options{name: "`returnAfter: 4h`", ReturnAfter: "4h"})
	result.Disabled = addRow(options{name: "`afterReclaim: DisableSchedule`", AfterReclaim: v1beta1.DisableSchedule})
	addRow(options{name: "the same, and an administrator enables every schedule on Monday mornings", AfterReclaim: v1beta1.DisableSchedule, Administrator: 7 * 24 * time.Hour})
	return result
}

type invariantResult struct {
	Runs, Machines, Reclaims int
	Rules                    []sim.Rule
}

func invariants(t *testing.T, seeds, machines int) invariantResult {
	result := invariantResult{Runs: seeds, Machines: machines, Rules: sim.Rules()}
	for _, r := range simulateSeeds(t, options{name: "with faults", Seed: 1, Faults: true, machines: machines, days: days}, seeds) {
		result.Reclaims += r.Reclaims
	}
	return result
}

// incidentResult has a row for each incident that was slow, and a summary of the others.
type incidentResult struct {
	Count, WithinTenSeconds int
	Rows                    string
	Others                  []string
	// Beside, Back and Joins are the worst figures of Others.
	Beside, Back time.Duration
	Joins        int
}

func (r *incidentResult) add(name string, o outcome) {
	r.Count++
	podsEndedSoon := o.beside <= 10*time.Second
	if podsEndedSoon {
		r.WithinTenSeconds++
	}
	if podsEndedSoon && o.back <= 5*time.Minute {
		r.Others = append(r.Others, name)
		r.Beside, r.Back, r.Joins = max(r.Beside, o.beside), max(r.Back, o.back), max(r.Joins, o.joins)
		return
	}
	r.Rows += fmt.Sprintf("| %s | %.1f s | %.0f min | %d |\n", name, o.beside.Seconds(), o.back.Minutes(), o.joins)
}

// breakdowns runs the incidents.
func breakdowns(t *testing.T) (result incidentResult) {
	for _, i := range incidents() {
		t.Run(i.name, func(t *testing.T) {
			o := i.try(t)
			if i.repair != nil || i.restore != nil {
				i.name += ` \*`
			}
			result.add(i.name, o)
		})
	}
	return result
}

type rushResult struct {
	Machines           int
	Alone, Budget, All time.Duration
}

// rush lets machines be due at the same moment.
func rush(t *testing.T, machines int) rushResult {
	r := rushResult{Machines: machines}
	sim.Run(t, sim.Options{}, func(_ *testing.T, w *sim.World) {
		first := w.Add("first")
		r.Alone = w.Await("one machine is Active", time.Minute, func() bool { return first.Phase() == v1beta1.PhaseActive })
		r.Budget = r.Alone * time.Duration(machines) / 5
		r.All = awaitLent(w, addHosts(w, machines), r.Budget)
	})
	return r
}

type refusalResult struct {
	Willing, Refusing int
	Alone, Among      time.Duration
}

// refusals compares the joins of willing hosts with and without hosts that refuse.
func refusals(t *testing.T, willing, refusing int) refusalResult {
	alone, among := sim.JoinAmongRefusals(t, willing, 0), sim.JoinAmongRefusals(t, willing, refusing)
	require.Less(t, among, alone*3/2)
	return refusalResult{Willing: willing, Refusing: refusing, Alone: alone, Among: among}
}
