package desk

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/table"
)

// The check before a join is tested with the same table. In it, k0smotron is logged in as deploy
// from 10.0.0.1. A session is its user, its class and further properties.
func TestPresenceOf_Conformance(t *testing.T) {
	rows, err := table.Read("../../testdata/conformance/desk.tsv")
	require.NoError(t, err)
	states := map[string]State{"locked": Locked, "unlocked": Unlocked, "remote login": RemoteLogin, "no sessions": NoSessions}
	for _, row := range rows {
		var sessions []Session
		for text := range strings.SplitSeq(strings.TrimSuffix("deploy user from=10.0.0.1,"+row["sessions"], ","), ",") {
			words := strings.Fields(text)
			_, host, remote := strings.Cut(text, "from=")
			sessions = append(sessions, Session{
				User: words[0], Class: words[1], Host: host, Remote: remote,
				Closing: slices.Contains(words, "closing"), Locked: slices.Contains(words, "locked"), Idle: slices.Contains(words, "idle"),
			})
		}
		want := Presence{State: states[row["state"]], Away: row["away"] == "yes"}
		require.Equal(t, want, PresenceOf(sessions, Login{"deploy", "10.0.0.1"}), row["name"])
	}
}
