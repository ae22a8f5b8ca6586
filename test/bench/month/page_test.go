package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// A mistake in the template would otherwise show only at the end of `make month`.
func TestPage_SummarizesItsTables(t *testing.T) {
	share := func(percent int) report {
		return report{Machines: 2, Days: 7, Night: 100 * time.Hour, NightLent: time.Duration(percent) * time.Hour, Awake: 8 * time.Hour, Harm: time.Minute}
	}
	var p page
	p.Night.add("first", []report{share(30), share(50), share(70)})
	p.Night.add("second", []report{share(10), share(60), share(90)})
	p.Incidents.add("prompt", outcome{beside: 10 * time.Second})
	p.Incidents.add("usual", outcome{back: 5 * time.Minute, joins: 3})
	p.Incidents.add("late", outcome{back: 6 * time.Minute})
	p.Incidents.add("slow", outcome{beside: 11 * time.Second})
	p.Rush = rushResult{Machines: 500, Alone: 17600 * time.Millisecond}

	text := string(p.render(t))
	for _, figure := range []string{
		"70 to 90 %", "10 to 30 %", "| 60.0 % | 4 | 1.0 |", "**3**", "| slow | 11.0 s |", "| late | 0.0 s | 6 min |",
		"other 2 incidents", "at most 10.0 s", "within 5 minutes", "at most 3 Machines", "- prompt\n- usual\n",
		"500 joins of 17.6 s",
	} {
		assert.Contains(t, text, figure)
	}
}

// The page splits the incidents into a table and a list, so a name cannot refer to the one before it.
func TestIncidents_HaveNamesThatStandAlone(t *testing.T) {
	for _, i := range incidents() {
		assert.NotRegexp(t, "^the same", i.name)
	}
}
