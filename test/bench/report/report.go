// Package report runs benchmarks and writes their results: tables with budgets and figures to compare
// with, and the machine on which they were measured. It does not depend on what is measured.
package report

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/test/framework/table"
)

// legend explains the terms that all pages use.
const legend = "99 % of the samples take at most the time *p99*. A *budget* is the project's target; rows without one\n" +
	"are for comparison. *RSS* is resident memory."

// Section is a table with a title.
type Section struct {
	Title, How string
	Columns    []string
	Rows       []Row
	// Plot follows the table.
	Plot string
}

// Row is a row of a table. Budget is empty for figures to compare with.
type Row struct {
	What   string
	Cells  []string
	Budget string
	Missed bool
}

// Within returns the row with a budget.
func (r Row) Within(budget string, met bool) Row {
	r.Budget, r.Missed = budget, !met
	return r
}

// Write measures the parts that order names, and writes the page. With -only it prints any one part
// instead. It returns an error for every missed budget that has no excuse.
func (b Bench) Write(title string, parts map[string]func(Bench) Section, order ...string) error {
	if b.only != "" {
		if parts[b.only] == nil {
			return fmt.Errorf("-only takes one of %s", strings.Join(slices.Sorted(maps.Keys(parts)), ", "))
		}
		order, b.out = []string{b.only}, os.DevNull
	}
	rows, err := table.Read(b.accepted)
	b.OK(err)
	excuses := map[string]string{}
	for _, r := range rows {
		excuses[r["what"]] = r["reason"]
	}
	page := "<!-- Written by `make bench-" + b.Name() + "`. -->\n# " + title + "\n\n" + b.describeMachine() + "\n\n" + legend + "\n"
	sections := make([]Section, len(order))
	for i, name := range order {
		b.Part(name, func(b Bench) { sections[i] = parts[name](b) })
		fmt.Println(sections[i].markdown(excuses))
		page += "\n" + sections[i].markdown(excuses)
	}
	b.OK(os.MkdirAll(filepath.Dir(b.out), 0o755))
	b.OK(os.WriteFile(b.out, []byte(page), 0o600))
	return judge(sections, excuses, b.scale == 1 && b.only == "")
}

// markdown returns the section as a table, with the reasons for missed budgets below.
func (s Section) markdown(excuses map[string]string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s\n%s\n\n| what is measured | %s | budget |\n|---|%s---|\n", s.Title, s.How, strings.Join(s.Columns, " | "),
		strings.Repeat("---|", len(s.Columns)))
	for _, r := range s.Rows {
		budget := r.Budget
		if r.Missed {
			budget += " **missed**"
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n", r.What, strings.Join(r.Cells, " | "), budget)
	}
	for _, r := range s.Rows {
		if why := excuses[r.What]; r.Missed && why != "" {
			fmt.Fprintf(&b, "\nBudget missed by \"%s\": %s.\n", r.What, strings.TrimSuffix(why, "."))
		}
	}
	b.WriteString(s.Plot)
	return b.String()
}

// judge returns an error for every missed budget without an excuse, for rows with the same name,
// and for excuses without a row. The last check needs a complete run: in a trial run, names may
// contain other numbers.
func judge(sections []Section, excuses map[string]string, complete bool) error {
	var errs []error
	seen := map[string]bool{}
	for _, s := range sections {
		for _, row := range s.Rows {
			if row.Budget == "" {
				continue
			}
			if seen[row.What] {
				errs = append(errs, fmt.Errorf("%s: another row with a budget is called %q, too", s.Title, row.What))
			}
			seen[row.What] = true
			if row.Missed && excuses[row.What] == "" {
				errs = append(errs, fmt.Errorf("%s: %s: %s, budget %s", s.Title, row.What, strings.Join(row.Cells, ", "), row.Budget))
			}
		}
	}
	for _, what := range slices.Sorted(maps.Keys(excuses)) {
		if complete && !seen[what] {
			errs = append(errs, fmt.Errorf("no row with a budget is called %q, which is excused", what))
		}
	}
	return errors.Join(errs...)
}

// Quantile returns a quantile of durations by nearest rank, with q from 0 to 1: the smallest
// duration that is not exceeded by a share q of all. The largest of a hundred is p100, not p99.
func Quantile(d []time.Duration, q float64) time.Duration {
	const rounding = 1e-9 // 0.07 × 100 is slightly more than 7 in floating point
	rank := int(math.Ceil(q*float64(len(d)) - rounding))
	return slices.Sorted(slices.Values(d))[max(rank, 1)-1]
}

// LatencyColumns returns the column heads for LatencyRow.
func LatencyColumns() []string { return []string{"median (p50)", "p99", "slowest", "samples"} }

// LatencyRow returns a row with LatencyColumns.
func LatencyRow(what string, all []time.Duration) Row {
	return Row{What: what, Cells: []string{
		MS(Quantile(all, 0.5)), MS(Quantile(all, 0.99)), MS(Quantile(all, 1)), fmt.Sprint(len(all)),
	}}
}

// BudgetRow is LatencyRow with a budget.
func BudgetRow(what string, all []time.Duration, p50, p99 time.Duration) Row {
	budget := fmt.Sprintf("p50 ≤ %d ms, p99 ≤ %d ms", p50.Milliseconds(), p99.Milliseconds())
	return LatencyRow(what, all).Within(budget, Quantile(all, 0.5) <= p50 && Quantile(all, 0.99) <= p99)
}

func inMS(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// MS formats a duration in milliseconds.
func MS(d time.Duration) string { return fmt.Sprintf("%.2f ms", inMS(d)) }

// US formats a duration in microseconds.
func US(d time.Duration) string { return fmt.Sprintf("%.1f µs", float64(d)/float64(time.Microsecond)) }
