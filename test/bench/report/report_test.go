package report

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestQuantile_IsNearestRank(t *testing.T) {
	hundred := make([]time.Duration, 100)
	for i := range hundred {
		hundred[i] = time.Duration(100 - i)
	}
	for _, tt := range []struct {
		all  []time.Duration
		q    float64
		want time.Duration
	}{
		{hundred, 0, 1},
		{hundred, 0.07, 7},
		{hundred, 0.5, 50},
		{hundred, 0.99, 99},
		{hundred, 1, 100},
		{[]time.Duration{2, 1}, 0.5, 1},
		{[]time.Duration{3, 1, 2}, 0.5, 2},
		{[]time.Duration{3, 1, 2}, 0.99, 3},
		{[]time.Duration{5}, 0, 5},
		{[]time.Duration{5}, 1, 5},
	} {
		require.Equal(t, tt.want, Quantile(tt.all, tt.q), "%v of %d", tt.q, len(tt.all))
	}
	require.Equal(t, time.Duration(100), hundred[0], "the durations keep their order")
}

func TestJudge(t *testing.T) {
	met := Row{What: "a", Cells: []string{"1 ms"}, Budget: "≤ 2 ms"}
	missed := Row{What: "b", Cells: []string{"3 ms", "4 ms"}, Budget: "≤ 2 ms", Missed: true}
	peer := Row{What: "a", Cells: []string{"9 ms"}}
	for name, tt := range map[string]struct {
		rows    []Row
		excuses map[string]string
		trial   bool
		says    string
	}{
		"met":                                    {rows: []Row{met}},
		"missed":                                 {rows: []Row{met, missed}, says: "Section: b: 3 ms, 4 ms, budget ≤ 2 ms"},
		"missed and excused":                     {rows: []Row{missed}, excuses: map[string]string{"b": "because"}},
		"another is excused":                     {rows: []Row{met, missed}, excuses: map[string]string{"a": "because"}, says: "Section: b: "},
		"excused without a reason":               {rows: []Row{missed}, excuses: map[string]string{"b": ""}, says: "Section: b: "},
		"two budgets of one name":                {rows: []Row{met, met}, says: `another row with a budget is called "a"`},
		"a peer of the same name":                {rows: []Row{met, peer}},
		"an excuse for nothing":                  {rows: []Row{met}, excuses: map[string]string{"c": "because"}, says: `no row with a budget is called "c"`},
		"an excuse for nothing, in a rehearsal":  {rows: []Row{met}, excuses: map[string]string{"c": "because"}, trial: true},
		"an excuse for a peer, which needs none": {rows: []Row{peer}, excuses: map[string]string{"a": "because"}, says: `no row with a budget is called "a"`},
	} {
		t.Run(name, func(t *testing.T) {
			var sections []Section
			for _, row := range tt.rows { // one section each: names must be unique across sections
				sections = append(sections, Section{Title: "Section", Rows: []Row{row}})
			}
			err := judge(sections, tt.excuses, !tt.trial)
			if tt.says == "" {
				require.NoError(t, err)
				return
			}
			require.ErrorContains(t, err, tt.says)
		})
	}
}

func TestWrite_WritesReportIfBudgetIsMissed(t *testing.T) {
	out, accepted := filepath.Join(t.TempDir(), "docs", "page.md"), filepath.Join(t.TempDir(), "accepted.tsv")
	require.NoError(t, os.WriteFile(accepted, []byte("what\treason\nslow\tthe disk\n"), 0o600))
	section := Section{Title: "Section", How: "By hand.", Columns: []string{"p50"}, Rows: []Row{
		{What: "slow", Cells: []string{"3 ms"}, Budget: "≤ 2 ms", Missed: true},
		{What: "slower", Cells: []string{"4 ms"}, Budget: "≤ 2 ms", Missed: true},
	}}
	b := Bench{T: t, Ctx: t.Context(), out: out, accepted: accepted, scale: 1}
	parts := map[string]func(Bench) Section{"one": func(Bench) Section { return section }}
	err := b.Write("Page", parts, "one")
	require.EqualError(t, err, "Section: slower: 4 ms, budget ≤ 2 ms")
	page, err := os.ReadFile(out)
	require.NoError(t, err)
	require.Contains(t, string(page), "## Section\nBy hand.\n\n| what is measured | p50 | budget |\n|---|---|---|\n| slow | 3 ms | ≤ 2 ms **missed** |\n")
	require.Contains(t, string(page), "\nBudget missed by \"slow\": the disk.\n")

	b.only = "two"
	require.EqualError(t, b.Write("Page", parts, "one"), "-only takes one of one")
}
