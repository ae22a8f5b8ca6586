package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim"
)

func TestPage_ShowsTheMeanOfAllSeeds(t *testing.T) {
	v := &variant{name: "as installed", seeds: 2, machines: 50, reports: []*report{
		{Machines: 50, Idle: 100 * time.Hour, Lent: 99 * time.Hour, Harm: 10 * time.Minute, Joins: 600, Reclaims: 50},
		{
			Machines: 50, Idle: 300 * time.Hour, Lent: 297 * time.Hour, Harm: 30 * time.Minute, Joins: 400, Reclaims: 50,
			Out:        map[string]int{"schedule disabled by a reclaim": 25},
			Violations: []sim.Violation{{Rule: sim.RuleOneEvent}},
		},
	}}
	require.Contains(t, figures([]*variant{v}), "| as installed | 99.0 % | 20 | 25 %: schedule disabled by a reclaim | 10.0 | 1.0 |\n")
	require.Contains(t, invariants(v), "| one EmergencyReclaim event per request | 1 times |\n")
	require.Contains(t, invariants(v), "| never two Machines for a ScheduledMachine | never |\n")
}
