package desk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestPresenceOf_IdleDeskStaysAwakeButIsNotFree(t *testing.T) {
	p := PresenceOf([]Session{{User: "ada", Class: "user", Idle: true}}, Login{})
	require.Equal(t, Presence{State: Unlocked, Away: true}, p)
	require.Equal(t, reclaim.ReasonUnlocked, p.Reason())
	require.True(t, p.StaysAwake())
	p.OnBattery = true
	require.False(t, p.StaysAwake())
}
