package hostscripts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Parts of a Node.
const (
	agentLabel  = `"` + reclaim.LabelAgent + `":"enabled"`
	optOutLabel = `"` + reclaim.LabelAgent + `":"disabled"`
	agentTaint  = `{"key":"` + reclaim.TaintAgentNotArmed + `","effect":"NoSchedule"}`
)

// nodeWith returns a Node whose last state is that of an armed agent with the given version.
func nodeWith(label, version, taint string) string {
	state := `"` + reclaim.AnnotationAgentState + `":"{\"state\":\"armed\",\"version\":\"` + version + `\"}"`
	return strings.TrimSuffix(present, "}}") + `,"labels":{` + label + `},"annotations":{` + state + `}},"spec":{"taints":[` + taint + `]}}`
}

// withLostAgent returns a lent host without the agent's program and unit, on which
// the owner has started java.
func withLostAgent(t *testing.T, path string, join Join) *host {
	t.Helper()
	h := newWorkstation(t, path)
	join.KillIfCommands = []string{"java"}
	h.lend(t, join)
	h.logged(t, "systemctl", `case $2 in is-active | is-enabled) exit 4 ;; esac`)
	h.runs(t, "java", "java")
	return h
}

// Two checks end within 30 seconds after the program has started. Three might not.
func TestGuard_HearsOwnerWithoutAgentAtSecondCheck(t *testing.T) {
	t.Parallel()
	labelled := nodeWith(agentLabel, "2.0.0", "")
	onEachShell(t, func(t *testing.T, path string) {
		h := withLostAgent(t, path, Join{})
		h.guard(t, "watch", labelled)
		h.requireLent(t, true, "the label may just have been removed")
		h.guard(t, "watch", labelled, labelled)
		h.requireLent(t, false, "after two checks")
	})
}

func TestGuard_UsesListOfJoinOnlyIfAgentGivesNoAnswer(t *testing.T) {
	long(t)
	t.Parallel()
	labelled := nodeWith(agentLabel, "2.0.0", "")
	for name, test := range map[string]struct {
		content string
		mode    os.FileMode
		lent    bool
	}{
		"not executable":        {"#!/bin/sh\necho none", 0o600, false},
		"empty":                 {"", 0o700, false},
		"cannot be started":     {"#!/nonexistent\n", 0o700, false},
		"killed at its start":   {"#!/bin/sh\n[ $1 = uninstall ] || kill -9 $$", 0o700, false},
		"without configuration": {"#!/bin/sh\nexit 2", 0o700, false},
		"masked, and matches":   {"#!/bin/sh\nexit 3", 0o700, false},
		"has a newer list":      {"#!/bin/sh\necho running processes that match: 0", 0o700, true},
	} {
		h := withLostAgent(t, os.Getenv("PATH"), Join{})
		h.write(t, "agent", test.content)
		// A copy, because a child of a parallel test can inherit the open file: "text file busy".
		agent := filepath.Join(h.root, "usr/local/bin/5spot-reclaim-agent")
		h.sh(t, "-c", `cp "$0" "$1"`, h.root+"/agent", agent)
		require.NoError(t, os.Chmod(agent, test.mode))
		h.guard(t, "watch", labelled, labelled, labelled)
		h.requireLent(t, test.lent, name)
	}
}

func TestGuard_UsesListOfJoinOnlyIfNodeExpectsAgent(t *testing.T) {
	long(t)
	t.Parallel()
	labelled, shellTool := nodeWith(agentLabel, "2.0.0", ""), nodeWith(agentLabel, "reclaim-on-match.sh", "")
	for name, test := range map[string]struct {
		boots [][]string
		lent  bool
	}{
		"the list is cleared":      {[][]string{{labelled, nodeWith("", "2.0.0", ""), "", ""}}, true},
		"the agent is turned off":  {[][]string{{labelled, nodeWith(optOutLabel, "2.0.0", agentTaint), "", ""}}, true},
		"the shell tool runs":      {[][]string{{labelled, shellTool, "", ""}}, true},
		"the shell tool has ended": {[][]string{{shellTool, nodeWith(agentLabel, "reclaim-on-match.sh", agentTaint), ""}}, false},
		"an outage":                {[][]string{{labelled, ""}}, false},
		"a boot during an outage":  {[][]string{{labelled}, {"", ""}}, false},
	} {
		h := withLostAgent(t, os.Getenv("PATH"), Join{})
		for _, answers := range test.boots {
			h.guard(t, "watch", answers...)
		}
		h.requireLent(t, test.lent, name)
	}
}

func TestGuard_WithoutAgentEndsLoanOnlyForProgramOfOwner(t *testing.T) {
	long(t)
	t.Parallel()
	labelled := nodeWith(agentLabel, "2.0.0", "")
	screen := func(locked string) func(*host) {
		return func(h *host) {
			h.program(t, "loginctl", `[ "$1" = show-session ] || exec echo 1; printf 'Name=ada\nClass=user\nLockedHint=`+locked+`\n'`)
		}
	}
	for name, test := range map[string]struct {
		prepare func(*host)
		lent    bool
	}{
		"keep alone":         {func(h *host) { h.touch(t, reclaim.KeepPath); require.NoError(t, os.RemoveAll(h.root+"/proc/9004711")) }, true},
		"keep and a program": {func(h *host) { h.touch(t, reclaim.KeepPath) }, false},
		"a locked screen":    {screen("yes"), true},
		"an unlocked screen": {screen("no"), false},
		"a pod": {func(h *host) {
			h.touch(t, podsKill)
			h.write(t, "proc/9004711/cgroup", "0::/kubepods.slice/kubepods/burstable/pod1/a\n")
		}, true},
	} {
		h := withLostAgent(t, os.Getenv("PATH"), Join{LendWhileLocked: true, Idle: true})
		test.prepare(h)
		h.guard(t, "watch", labelled, labelled, labelled)
		h.requireLent(t, test.lent, name)
	}
}

func TestGuard_SearchesNoProcessesWhileAgentRunsOrLoanEnds(t *testing.T) {
	t.Parallel()
	labelled := nodeWith(agentLabel, "2.0.0", "")
	h := withLostAgent(t, os.Getenv("PATH"), Join{})
	h.write(t, "var/lib/5spot-host/join.sh", `touch "$1/searched"`)
	h.program(t, "systemctl", "")
	h.guard(t, "watch", labelled, labelled, labelled)
	require.False(t, h.has("searched"), "the agent still runs from its deleted program")
	h.program(t, "systemctl", "exit 4")
	h.callGuard(t, "node=leaving; owner_is_unheard")
	require.False(t, h.has("searched"), "the pods have ended")
	h.callGuard(t, "node=present; owner_is_unheard")
	require.True(t, h.has("searched"))
}
