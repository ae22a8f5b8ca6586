package hostscripts

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/table"
)

// withIDE returns a host on which idea runs, with the sessions of a row of desk.tsv. The session of
// k0smotron has this process as its leader.
func withIDE(t *testing.T, path, sessions string) host {
	h := newHost(t, path)
	h.runs(t, "idea", "idea")
	h.program(t, "logger", `echo "$*" >>journal`)
	h.program(t, "loginctl", `if [ "$1" = list-sessions ]; then ls sessions; else cat "sessions/$2"; fi`)
	yes := map[bool]string{true: "yes", false: "no"}
	for i, s := range table.Sessions("deploy user from=10.0.0.1," + sessions) {
		leader := os.Getpid() + i<<24
		h.write(t, fmt.Sprint("sessions/", i), fmt.Sprintf("Name=%s\nRemote=%s\nRemoteHost=%s\nLeader=%d\nClass=%s\nState=%s\nLockedHint=%s\nService=%s\nTTY=%s\n",
			s.User, yes[s.From != ""], s.From, leader, s.Class, s.State, yes[s.Locked], s.Via, s.TTY))
		for name, content := range s.ProcFiles(leader) {
			h.write(t, name, content)
		}
	}
	return h
}

func lockedJoin() Join { return Join{KillIfCommands: []string{"idea"}, LendWhileLocked: true} }

// The agent is tested with the same table.
func TestJoin_DeskConformance(t *testing.T) {
	t.Parallel()
	rows, err := table.Read("../../testdata/conformance/desk.tsv")
	require.NoError(t, err)
	says := map[string]string{"unlocked": "a session is unlocked", "remote login": "logged in over the network", "no sessions": "no session"}
	onEachShell(t, func(t *testing.T, path string) {
		for _, row := range rows {
			h := withIDE(t, path, row["sessions"])
			status, output := h.joinAs(t, lockedJoin())
			if row["state"] == "locked" {
				require.Zero(t, status, "%s: %s", row["name"], output)
				require.Contains(t, h.read(t, "var/lib/5spot-host/data"), "\nlogin deploy 10.0.0.1\n")
				continue
			}
			require.Equal(t, StatusProgramRuns, status, "%s: %s", row["name"], output)
			require.NotContains(t, output, says[row["state"]], "k0smotron would log it")
			if !h.prefersApplets(t) {
				require.Contains(t, h.read(t, "journal"), says[row["state"]], row["name"])
			}
		}
	})
}

func TestJoin_LockedDeskNeedsTheFieldAndLogind(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		prepare func(*host, *Join)
		status  int
	}{
		"without the field":      {func(_ *host, j *Join) { j.LendWhileLocked = false }, StatusProgramRuns},
		"logind does not answer": {func(h *host, _ *Join) { h.program(t, "loginctl", "exit 1") }, StatusProgramRuns},
		"the owner's file":       {func(h *host, _ *Join) { h.write(t, "etc/5spot/keep", "") }, StatusKept},
		"no logind and no IDE":   {func(h *host, j *Join) { h.program(t, "loginctl", "exit 1"); j.KillIfCommands = []string{"java"} }, 0},
	} {
		h, join := withIDE(t, os.Getenv("PATH"), "ada user locked"), lockedJoin()
		test.prepare(&h, &join)
		status, output := h.joinAs(t, join)
		require.Equal(t, test.status, status, "%s: %s", name, output)
	}
}

func TestJoin_SkipsOnlySessionThatHasEnded(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for name, test := range map[string]struct {
			secondList string
			status     int
		}{
			"it has ended":           {`printf ' 1 1000 ada\n91 9 lp\n'`, 0},
			"it is still listed":     {`printf ' 1 1000 ada\n 9 0 root\n'`, StatusProgramRuns},
			"logind stops answering": {"exit 1", StatusProgramRuns},
		} {
			h := withIDE(t, path, "ada user locked")
			// Session 9 is listed first, and cannot be read.
			h.program(t, "loginctl", `[ "$1" = list-sessions ] || exec cat "sessions/$2"
if [ -e listed ]; then `+test.secondList+`; else touch listed; echo 9; ls sessions; fi`)
			status, output := h.joinAs(t, lockedJoin())
			require.Equal(t, test.status, status, "%s: %s", name, output)
		}
	})
}
