package hostscripts

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	leavingPath = "var/lib/5spot-host/leaving"
	podsKill    = "sys/fs/cgroup/kubepods.slice/kubepods/cgroup.kill"
)

// objections returns the ways in which an owner asks for his machine, by the status of the refusal.
func objections(t *testing.T) map[int]func(*host) {
	t.Helper()
	return map[int]func(*host){
		StatusProgramRuns: func(h *host) { h.runs(t, "java", "java", "Ide") },
		StatusKept:        func(h *host) { h.touch(t, reclaim.KeepPath) },
	}
}

func TestJoin_HearsOwnerAgainBeforeK0sStarts(t *testing.T) {
	long(t)
	t.Parallel()
	for want, object := range objections(t) {
		for _, systemd := range []bool{true, false} {
			h := newWorkstation(t, os.Getenv("PATH"))
			if !systemd {
				require.NoError(t, os.RemoveAll(h.root+"/run/systemd"))
			}
			h.lend(t, Join{KillIfCommands: []string{"java"}})
			object(h)
			if systemd {
				require.Equal(t, 1, h.guard(t, "before-k0s"))
			}
			status, output := h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "k0s", h.root)
			require.Equal(t, want, status, output)
			h.requireLent(t, false, "the host is cleaned")
			require.False(t, h.has("run/5spot-join-failed"), "the next attempt checks again")
		}
	}
}

func TestJoin_IgnoresItsOwnSessionBeforeK0sStarts(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.runs(t, "sshd-session", "sshd-session: root@notty")
	// That process becomes the parent of the join, but not of the guard.
	h.program(t, "sh", `[ ! -e proc/9004711 ] || mv proc/9004711 proc/$$; /bin/sh "$@"; exit`)
	h.lend(t, Join{KillIfCommands: []string{"sshd-session"}})
	require.Zero(t, h.guard(t, "before-k0s"))
}

func TestGuard_RestartsK0sOfRunningLoanDespiteKeep(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	require.Zero(t, h.guard(t, "before-k0s"))
	h.touch(t, reclaim.KeepPath)
	require.Zero(t, h.guard(t, "before-k0s"))
}

// newUnarmedHost returns a lent host with a pod, whose k0s logs the calls of kubectl.
func newUnarmedHost(t *testing.T, path string) *host {
	t.Helper()
	h := newWorkstation(t, path)
	h.lend(t, Join{KillIfCommands: []string{"java"}, NeedsAgent: true, Idle: true})
	h.logged(t, "k0s", "")
	h.touch(t, podsKill, "calls")
	return h
}

func TestStandIn_EndsPodsAndRequestsReclaim(t *testing.T) {
	t.Parallel()
	reasons := map[int]string{StatusProgramRuns: reclaim.ProcessMatch("java"), StatusKept: "keep: /etc/5spot/keep exists"}
	onEachShell(t, func(t *testing.T, path string) {
		for status, object := range objections(t) {
			h := newUnarmedHost(t, path)
			h.logged(t, "k0s", `[ -e failed-once ] || { touch failed-once; exit 1; }`)
			object(h)
			h.guard(t, "stand-in", notFound, notFound, present, present, present)
			require.Equal(t, "1\n", h.read(t, podsKill))
			require.True(t, h.has(leavingPath))
			request := requestFor(reasons[status])
			require.Equal(t, 2, strings.Count(h.read(t, "calls"), request), "the request is repeated until it is stored")
		}
	})
}

func TestStandIn_LeavesOwnerToAgent(t *testing.T) {
	long(t)
	t.Parallel()
	with := func(pair string) string { return strings.Replace(present, `"uid"`, `"x":{`+pair+`},"uid"`, 1) }
	state := func(state string) string {
		return with(`"` + reclaim.AnnotationAgentState + `":"{\"state\":\"` + state + `\"}"`)
	}
	for name, test := range map[string]struct {
		answer string
		ends   bool
	}{
		"armed":          {state(reclaim.StateArmed), false},
		"requesting":     {state(reclaim.StateRequesting), false},
		"inert":          {state(reclaim.StateInert), true},
		"labelled":       {with(`"` + reclaim.LabelAgent + `":"enabled"`), true},
		"turned off":     {with(`"` + reclaim.LabelAgent + `":"disabled"`), false},
		"not registered": {notFound, false},
		"outage":         {"", true},
	} {
		h := newUnarmedHost(t, os.Getenv("PATH"))
		h.runs(t, "java", "java")
		h.guard(t, "stand-in", test.answer, test.answer)
		require.Equal(t, test.ends, h.has(leavingPath), name)
	}
}

func TestStandIn_StopsOnceAnAgentHasArmed(t *testing.T) {
	t.Parallel()
	h := newUnarmedHost(t, os.Getenv("PATH"))
	h.guard(t, "before-k0s") // no Node is known yet
	h.write(t, "var/lib/5spot-host/node", "a\n")
	h.guard(t, "before-k0s", strings.Replace(present, `"uid"`, `"a":"{\"state\":\"armed\"}","uid"`, 1))
	h.touch(t, reclaim.KeepPath)
	h.guard(t, "stand-in", slices.Repeat([]string{present}, 3)...)
	require.False(t, h.has(leavingPath))
}

func TestStandIn_AsksSystemdAboutAgentDuringOutage(t *testing.T) {
	t.Parallel()
	for state, ends := range map[string]bool{reclaim.StateArmed: false, reclaim.StateRequesting: false, reclaim.StateInert: true} {
		h := newUnarmedHost(t, os.Getenv("PATH"))
		h.program(t, "systemctl", `[ "$1" != show ] || echo "StatusText=`+state+`: details"`)
		h.runs(t, "java", "java")
		h.guard(t, "stand-in", "", "")
		require.Equal(t, ends, h.has(leavingPath), state)
	}
}

func TestStandIn_IgnoresProcessesOfCluster(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for cgroup, ends := range map[string]bool{
			"/kubepods.slice/kubepods/burstable/pod1/a":      false,
			"/kubepods.slice/k0sworker.service":              false,
			"/k8s.io/0123":                                   false,
			"/kata_overhead/0123":                            false,
			"/user.slice/user-1000.slice/session-2.scope":    true,
			"/docker/0123/kubepods.slice/kubepods/pod1/kind": true,
		} {
			h := newUnarmedHost(t, path)
			h.runs(t, "java", "java")
			h.write(t, "proc/9004711/cgroup", "0::"+cgroup+"\n")
			h.guard(t, "stand-in", present, present)
			require.Equal(t, ends, h.has(leavingPath), cgroup)
		}
	})
}

func TestGuard_StandsInOnlyIfAnAgentIsNeeded(t *testing.T) {
	t.Parallel()
	for _, needed := range []bool{true, false} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{KillIfCommands: []string{"java"}, NeedsAgent: needed})
		h.runs(t, "java", "java")
		h.program(t, "curl", "echo '"+present+"'")
		h.logged(t, "k0s", "")
		// The last process is the stand-in, and the first two listen on the pipes.
		h.callGuard(t, `start_listening; set -- $listeners; shift 2; [ $# = 0 ] || wait "$1"`)
		require.Equal(t, needed, h.has(leavingPath))
	}
}
