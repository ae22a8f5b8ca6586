package main

import (
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/slow"
)

func TestMonth_KeepsInvariants(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	t.Parallel()
	o := options{Seed: 1, Faults: true, machines: 5, days: days}
	if testing.Short() {
		o.days = 7
	}
	r := simulate(t, o)
	require.Positive(t, r.Reclaims)
	require.Empty(t, r.Out)
	require.Greater(t, r.Lent, r.Idle*3/4)
}

func TestMonth_FieldsLendTheNightOfDesktopsThatSuspend(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	t.Parallel()
	o := options{Seed: 1, suspendAfter: 20 * time.Minute, neverClose: 1, machines: 3, days: 3}
	require.Zero(t, simulate(t, o).NightLent)
	o.wake, o.whileLocked = true, true
	r := simulate(t, o)
	require.Greater(t, r.NightLent, r.Night/2)
	require.Less(t, r.Harm, time.Minute)
}

func TestMonth_SampleDoesTheWorkWithHalfTheHoursAwake(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	t.Parallel()
	compareWork(t, 5, 3)
}

func TestMonth_SameSeedGivesTheSameRun(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	t.Parallel()
	run := func(seed uint64) report {
		r := simulate(t, options{Seed: seed, Faults: true, Trace: "ws-01", machines: 3, days: 3})
		r.Story = regexp.MustCompile(`.*  log .*\n`).ReplaceAllString(r.Story, "") // goroutines log in any order
		return r
	}
	first := run(1)
	require.Equal(t, first, run(1))
	require.NotEqual(t, first.Story, run(2).Story)
}

func TestIncident_OwnerIsProtectedAndMachineComesBack(t *testing.T) {
	slow.Test(t, "simulates days or weeks")
	for _, i := range incidents() {
		t.Run(i.name, func(t *testing.T) {
			t.Parallel()
			o := i.try(t)
			t.Logf("beside %s, back after %s, %d joins", o.beside, o.back, o.joins)
		})
	}
}

func TestReport_ShowsSharesAndMeans(t *testing.T) {
	r := report{Machines: 100, Night: 800 * time.Hour, NightLent: 396 * time.Hour, Idle: 400 * time.Hour, Lent: 396 * time.Hour, Harm: 20 * time.Minute, Joins: 1000, Reclaims: 100, Out: map[string]int{"stuck": 25}}
	require.Equal(t, "| as installed | 49.5 % | 99.0 % | 20 | 25 %: stuck | 10.0 | 1.0 |\n", r.row("as installed"))
}
