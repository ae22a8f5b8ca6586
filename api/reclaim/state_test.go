package reclaim_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

func TestParseAgentState_CleansTheNodesText(t *testing.T) {
	got, err := reclaim.ParseAgentState(`{"state":"armed","mode":"poll\n\u001b[31m","configHash":"ab","version":"v1","rung":"sweep"}`)
	require.NoError(t, err)
	require.Equal(t, reclaim.AgentState{State: "armed", Mode: "poll??[31m", ConfigHash: "ab", Version: "v1"}, got)
	for text, fault := range map[string]string{
		"": "not JSON", "null": `unknown state ""`, "[]": "not JSON", `{"state":1}`: "not JSON", `{"state":"fine\n"}`: `unknown state "fine?"`,
		`{"state":"armed","mode":"` + strings.Repeat("x", 5000) + `"}`: "at most 4096",
	} {
		_, err := reclaim.ParseAgentState(text)
		require.ErrorContains(t, err, fault)
	}
}

func TestShortEntries_FitInTheAnnotation(t *testing.T) {
	long := slices.Repeat([]string{strings.Repeat("<", 256)}, 100)
	text, err := json.Marshal(reclaim.AgentState{State: "armed", Mode: "proc-connector", AlreadyRunning: reclaim.ShortEntries(long)})
	require.NoError(t, err)
	got, err := reclaim.ParseAgentState(string(text))
	require.NoError(t, err)
	require.Equal(t, slices.Repeat([]string{strings.Repeat("<", 64)}, 5), got.AlreadyRunning)

	got, err = reclaim.ParseAgentState(`{"state":"armed","alreadyRunning":["a\nb","2","3","4","5","6"]}`)
	require.NoError(t, err)
	require.Equal(t, []string{"a?b", "2", "3", "4", "5"}, got.AlreadyRunning, "a node may write what it likes")
}

func TestBroadSubstrings(t *testing.T) {
	require.Equal(t, []string{"java", "pycharm"},
		reclaim.ConfigFor([]string{"java", "go", "pycharm", "intellij", "/bin/java", "a b", "idea.sh"}).BroadSubstrings())
}
