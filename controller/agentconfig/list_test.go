package agentconfig

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Earlier agents refuse unknown keys, and have to report the same hash.
func TestNewList_LendWhileLockedIsAComment(t *testing.T) {
	sm := machineNamed("ws-1", "java")
	plain, err := newList(sm)
	require.NoError(t, err)
	sm.Spec.LendWhileLocked = true
	locked, err := newList(sm)
	require.NoError(t, err)
	require.Equal(t, plain.hash, locked.hash)
	require.NotEqual(t, plain.textHash, locked.textHash)
	require.Equal(t, plain.text, strings.Replace(locked.text, "# lend-while-locked: true\n", "", 1))
}

// A list is created again when the spec has changed, and deleted with its machine.
func TestLists_AreKeptWhileTheSpecIsTheSame(t *testing.T) {
	key := childcluster.ClusterKey{Namespace: "team", Name: "child"}
	java := machineNamed("ws-1", "java")
	java.UID, java.Generation = "1", 1
	silent := machineNamed("ws-2")
	silent.UID = "2"
	var l lists
	get := func(machines ...*v1beta1.ScheduledMachine) map[types.UID]remembered {
		t.Helper()
		made, err := l.get(key, machines)
		require.NoError(t, err)
		return made
	}

	first := get(java, silent)
	require.Len(t, first, 1, "a machine without killIfCommands has no list")
	require.Same(t, first["1"].list, get(java, silent)["1"].list)

	java.Spec.KillIfCommands, java.Generation = []string{"idea"}, 2
	second := get(java, silent)["1"].list
	require.Equal(t, []string{"idea"}, second.config.MatchCommands)

	require.Empty(t, get(silent))
	require.Empty(t, l.of)
}
