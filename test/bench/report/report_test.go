package report

import (
	"os"
	"path/filepath"
	"slices"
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

func TestTime_HasFewDigits(t *testing.T) {
	for microseconds, want := range map[time.Duration]string{
		0: "0 µs", 65: "65 µs", 520: "0.52 ms", 9_970: "10 ms", 245_490: "245 ms", -52_020: "-52 ms", 3_481_460: "3.5 s", 42_559_950: "43 s",
	} {
		require.Equal(t, want, Time(microseconds*time.Microsecond))
	}
}

func TestLatencyRow_HasP99FromAHundredSamples(t *testing.T) {
	all := append(slices.Repeat([]time.Duration{time.Second}, 99), 2*time.Second)
	require.Equal(t, []string{"1.0 s", "2.0 s (p99: 1.0 s)", "100"}, LatencyRow("", all).Cells)
	require.Equal(t, []string{"1.0 s", "2.0 s", "99"}, LatencyRow("", all[1:]).Cells)
}

func TestWrite_WritesPageAndFailsIfBudgetIsMissed(t *testing.T) {
	out := filepath.Join(t.TempDir(), "docs", "page.md")
	section := Section{Title: "Section", Result: "It takes 1 ms.", How: "By hand.", Columns: []string{"p50"}, Rows: []Row{
		Row{What: "fast", Cells: []string{"1 ms"}}.Within("≤ 2 ms", true),
		Row{What: "slow", Cells: []string{"4 ms"}}.Within("≤ 2 ms", false),
	}}
	b := Bench{T: t, Ctx: t.Context(), out: out, scale: 0.5}
	parts := map[string]func(Bench) Section{"one": func(Bench) Section { return section }}
	err := b.Write("Page", parts, "one")
	require.EqualError(t, err, "Section: slow: 4 ms, budget ≤ 2 ms")
	page, err := os.ReadFile(out)
	require.NoError(t, err)
	require.Contains(t, string(page), "## Section\nIt takes 1 ms.\n\n| what is measured | p50 | budget |\n|---|---|---|\n| fast | 1 ms | ≤ 2 ms |\n| slow | 4 ms | ≤ 2 ms **missed** |\n\n**Method.** By hand.\n")

	b.only = "one,one"
	require.EqualError(t, b.Write("Page", parts), "Section: slow: 4 ms, budget ≤ 2 ms\nSection: slow: 4 ms, budget ≤ 2 ms")
	b.only = "one,two"
	require.EqualError(t, b.Write("Page", parts, "one"), "-only takes some of one")
}
