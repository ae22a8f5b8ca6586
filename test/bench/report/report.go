// Package report writes the results of benchmarks: tables with budgets and figures to compare with,
// and the machine on which they were measured. It does not depend on what is measured.
package report

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/test/framework/table"
)

// Measurement returns a section of a report. scale is 1 for a complete measurement, and less for a
// trial run.
type Measurement func(ctx context.Context, scale float64) (Section, error)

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

// Report is a page of measurements.
type Report struct {
	// Title is the title of the page. Target is the make target that writes it.
	Title, Target string
	Measurements  []Measurement
	// Partial is true if measurements are left out, so that an excuse may have no row.
	Partial bool
}

// Write measures, and writes the page to out. It returns an error for every missed budget that is
// not listed in the table accepted.
func (r Report) Write(ctx context.Context, out, accepted string, scale float64) error {
	excuses, err := readExcuses(accepted)
	if err != nil {
		return err
	}
	page := "<!-- Written by `make " + r.Target + "`. -->\n# " + r.Title + "\n\n" + describeMachine() + "\n"
	var sections []Section
	for _, measure := range r.Measurements {
		began := time.Now()
		section, err := measure(ctx, scale)
		if err != nil {
			return fmt.Errorf("measuring %s: %w", section.Title, err)
		}
		text := section.markdown(excuses)
		fmt.Printf("%s(%s took %s)\n\n", text, section.Title, time.Since(began).Round(time.Second))
		page += "\n" + text
		sections = append(sections, section)
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	if err := os.WriteFile(out, []byte(page), 0o600); err != nil {
		return fmt.Errorf("writing the report: %w", err)
	}
	if r.Partial {
		scale = 0
	}
	return judge(sections, excuses, scale)
}

// markdown returns the section as a table, with the reasons for missed budgets below.
func (s Section) markdown(excuses map[string]string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "## %s\n%s\n\n| | %s | budget |\n|---|%s---|\n", s.Title, s.How, strings.Join(s.Columns, " | "),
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
// and for excuses without a row. The last check is omitted in a trial run, in which names may
// contain other numbers.
func judge(sections []Section, excuses map[string]string, scale float64) error {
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
		if scale == 1 && !seen[what] {
			errs = append(errs, fmt.Errorf("no row with a budget is called %q, which is excused", what))
		}
	}
	return errors.Join(errs...)
}

// readExcuses returns the reasons for missed budgets by row.
func readExcuses(path string) (map[string]string, error) {
	rows, err := table.Read(path)
	if err != nil {
		return nil, err
	}
	excuses := map[string]string{}
	for _, r := range rows {
		excuses[r["what"]] = r["reason"]
	}
	return excuses, nil
}

func describeMachine() string {
	var name unix.Utsname
	_ = unix.Uname(&name)
	cpu := "unknown processor"
	if info, err := os.ReadFile("/proc/cpuinfo"); err == nil {
		for line := range strings.Lines(string(info)) {
			if value, ok := strings.CutPrefix(line, "model name\t: "); ok {
				cpu = strings.TrimSpace(value)
				break
			}
		}
	}
	load, _ := os.ReadFile("/proc/loadavg")
	return fmt.Sprintf("Measured on %d × %s, Linux %s, %s, GOMAXPROCS %d; load average before: %s.", runtime.NumCPU(), cpu,
		unix.ByteSliceToString(name.Release[:]), runtime.Version(), runtime.GOMAXPROCS(0), strings.Join(strings.Fields(string(load))[:3], ", "))
}

// Quantile returns a quantile of durations by nearest rank, with q from 0 to 1: the smallest
// duration that is not exceeded by a share q of all. The largest of a hundred is p100, not p99.
func Quantile(d []time.Duration, q float64) time.Duration {
	const rounding = 1e-9 // 0.07 × 100 is slightly more than 7 in floating point
	rank := int(math.Ceil(q*float64(len(d)) - rounding))
	return slices.Sorted(slices.Values(d))[max(rank, 1)-1]
}

// LatencyRow returns a row with the columns p50, p99, max and n.
func LatencyRow(what string, all []time.Duration) Row {
	return Row{What: what, Cells: []string{
		MS(Quantile(all, 0.5)), MS(Quantile(all, 0.99)), MS(Quantile(all, 1)), fmt.Sprint(len(all)),
	}}
}

func inMS(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// MS formats a duration in milliseconds.
func MS(d time.Duration) string { return fmt.Sprintf("%.2f ms", inMS(d)) }

// US formats a duration in microseconds.
func US(d time.Duration) string { return fmt.Sprintf("%.1f µs", float64(d)/float64(time.Microsecond)) }

// Scaled returns n scaled for a trial run, at least 1.
func Scaled(n int, scale float64) int { return max(1, int(float64(n)*scale)) }
