package desk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
	"5spot.finos.org/node-reclaim/test/framework/table"
)

// The check before a join is tested with the same table. In it, k0smotron is logged in as deploy
// from 10.0.0.1.
func TestPresenceOf_Conformance(t *testing.T) {
	rows, err := table.Read("../../testdata/conformance/desk.tsv")
	require.NoError(t, err)
	states := map[string]State{"locked": Locked, "unlocked": Unlocked, "remote login": RemoteLogin, "no sessions": NoSessions}
	for _, row := range rows {
		var sessions []Session
		host := Host{Root: t.TempDir()}
		for i, s := range table.Sessions("deploy user from=10.0.0.1," + row["sessions"]) {
			leader := uint32(100 + i)
			systemdnode.WriteFiles(t, host.Root, s.ProcFiles(int(leader)))
			sessions = append(sessions, host.newSession(map[string]any{
				"Name": s.User, "Class": s.Class, "RemoteHost": s.From, "Service": s.Via, "TTY": s.TTY, "Leader": leader,
				"State": s.State, "LockedHint": s.Locked, "IdleHint": s.Idle,
			}))
		}
		want := Presence{State: states[row["state"]], Away: row["away"] == "yes"}
		require.Equal(t, want, PresenceOf(sessions, Login{"deploy", "10.0.0.1"}), row["name"])
	}
}
