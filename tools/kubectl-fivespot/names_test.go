package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommands_AcceptTheNamesOfKubectl(t *testing.T) {
	for _, prefix := range []string{
		"sm/", "SM/", "ScheduledMachine/", "scheduledmachines/", "sm.5spot/", "sm.5spot.finos.org/",
		" scheduledmachine.5spot.finos.org/", "scheduledmachines.v1beta1.5spot.finos.org/",
	} {
		api := withModel(t)
		for _, command := range [][]string{
			{"lend", prefix + "ws-2", "--address=ws-2.test", "--like", prefix + "ws-1"},
			{"lend", prefix + "ws-2", "--for=1h"},
			{"return", prefix + "ws-2"},
		} {
			out, err := run(t, api, command...)
			require.NoError(t, err, command)
			require.Contains(t, out, " ws-2 ")
		}
		_, err := run(t, newAPI(machine("ws-1", reclaimed(noon, "process-match: java"))), "timeline", prefix+"ws-1")
		require.NoError(t, err, prefix)
	}
}

func TestReturn_RefusesNamesOfOtherResources(t *testing.T) {
	for _, name := range []string{"node/ws-1", "team-b/ws-1", "scheduledmachine.example.org/ws-1"} {
		_, err := run(t, newAPI(machine("ws-1")), "return", name)
		require.ErrorContains(t, err, name)
	}
}

func TestIsManifest_KeepsPathsThatLookLikeNames(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, path := range []string{"ws-1", "sm/ws-1", "scheduledmachines/ws-1"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
		require.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	for like, want := range map[string]bool{
		"ws-1": false, "sm/ws-1": false, "scheduledmachines/ws-2": false,
		"./ws-1": true, "scheduledmachines/ws-1": true, "scheduledmachines/missing.yaml": true,
	} {
		require.Equal(t, want, isManifest(like), like)
	}
}
