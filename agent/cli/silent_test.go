package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestStatus_FailsForADeadAgent(t *testing.T) {
	now := time.Date(2026, 4, 20, 19, 0, 0, 0, time.UTC)
	for renewedAt, want := range map[string]int{"": ExitOK, "2026-04-20T18:59:00Z": ExitOK, "2026-04-20T18:57:00Z": ExitFailed} {
		agent := reclaim.AgentState{State: reclaim.StateArmed, RenewedAt: renewedAt}
		s := status{Node: nodeStatus{Standing: node.Present}, Agent: &agent, Silent: expired(agent, now)}
		require.Equal(t, want, s.code(), renewedAt)
	}
	slow := reclaim.AgentState{RenewedAt: "2026-04-20T18:54:00Z", SlowRenewal: true}
	require.False(t, expired(slow, now))
	require.True(t, expired(slow, now.Add(11*time.Second)))
}
