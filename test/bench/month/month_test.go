package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim"
)

func TestMonth_KeepsInvariants(t *testing.T) {
	t.Parallel()
	o := options{Options: sim.Options{Seed: 1, Faults: sim.DefaultFaults()}, machines: 5, days: days}
	if testing.Short() {
		o.days = 7
	}
	r := simulate(t, o)
	require.Positive(t, r.Reclaims)
	require.Empty(t, r.Out)
	require.Greater(t, r.Lent, r.Idle*3/4)
}

func TestMonth_SameSeedGivesTheSameRun(t *testing.T) {
	t.Parallel()
	o := options{Options: sim.Options{Seed: 1, Faults: sim.DefaultFaults()}, machines: 3, days: 3}
	first := simulate(t, o)
	require.Equal(t, first.Digest, simulate(t, o).Digest)
	o.Seed = 2
	require.NotEqual(t, first.Digest, simulate(t, o).Digest)
}

func TestIncident_OwnerIsProtectedAndMachineComesBack(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates hundreds of hours: not run with -short")
	}
	for _, i := range incidents() {
		t.Run(i.name, func(t *testing.T) {
			t.Parallel()
			o := i.try(t)
			t.Logf("beside %s, back after %s, %d joins", o.beside, o.back, o.joins)
		})
	}
}
