package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
)

// CI does not run the benchmark, whose fleet has to meet every condition for a loan.
func TestStartFleet_LendsEveryMachine(t *testing.T) {
	slow.Test(t, "starts the benchmark's fleet")
	controlplane.Require(t)
	t.Setenv("FIVESPOT_LEADER_ELECT", "false") // a busy machine could lose the Lease

	f := startFleet(report.Bench{T: t, Ctx: t.Context()}, "", clusters*rounds)

	machines := machineList()
	require.NoError(t, f.env.Admin.List(t.Context(), machines))
	require.Len(t, machines.Items, clusters*rounds)
}
