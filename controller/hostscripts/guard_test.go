package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Answers of the API server.
const (
	present   = `{"kind":"Node","apiVersion":"v1","metadata":{"name":"ws-1","uid":"a"}}`
	replaced  = `{"kind":"Node","apiVersion":"v1","metadata":{"name":"ws-1","uid":"b"}}`
	notFound  = `{"kind":"Status","apiVersion":"v1","message":"nodes \"ws-1\" not found","code":404}`
	forbidden = `{"kind":"Status","apiVersion":"v1","message":"nodes \"ws-1\" is forbidden","code":403}`
	untrusted = `x509: certificate signed by unknown authority`
	ofProxy   = `404 page not found`
	cutOff    = `{"kind":"Node","apiVersion":"v1","metadata":{"name":"ws-1","uid":"`
)

// answer lets the API server give the next answer after each pause. The pause after the last one fails.
func (h *host) answer(t *testing.T, answers ...string) {
	t.Helper()
	h.write(t, "answers", strings.Join(answers, "\n")+"\n")
	h.program(t, "curl", `read -r answer <answers; printf "%s\n" "$answer"`)
	h.program(t, "sleep", "sed -i 1d answers && [ -s answers ]")
}

// guard runs the guard without pauses until it ends or has received all answers.
func (h *host) guard(t *testing.T, mode string, answers ...string) (status int) {
	t.Helper()
	h.answer(t, answers...)
	status, output := h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", mode, h.root)
	t.Log(output)
	return status
}

// callGuard runs commands that use the functions of the guard.
func (h *host) callGuard(t *testing.T, commands string) {
	t.Helper()
	functions, _, _ := strings.Cut(assembled("guard.sh"), `if [ "$1" = watch ]`)
	h.sh(t, "-c", functions+commands, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
}

func (h host) requireLent(t *testing.T, want bool, why string) {
	t.Helper()
	for _, path := range []string{unitPath, "etc/systemd/system/5spot-guard.service", "var/lib/5spot-host"} {
		require.Equal(t, want, h.has(path), "%s: %s", why, path)
	}
}

func TestGuard_CleansOnlyIfNodeOrCredentialIsGone(t *testing.T) {
	long(t)
	t.Parallel()
	thrice := func(answer string) []string { return []string{present, answer, answer, answer} }
	for name, test := range map[string]struct {
		answers []string
		lent    bool
	}{
		"deleted":            {thrice(notFound), false},
		"replaced":           {[]string{present, "", replaced}, false},
		"outages":            {slices.Concat(thrice(""), thrice(forbidden), thrice(ofProxy), thrice(cutOff)), true},
		"briefly missing":    {[]string{present, notFound, notFound, present, notFound}, true},
		"rejected for 5 min": {append([]string{present}, slices.Repeat([]string{forbidden}, 31)...), false},
		"captive portal":     {append([]string{present}, slices.Repeat([]string{untrusted}, 32)...), true},
		"not yet registered": {slices.Repeat([]string{notFound}, 12), true},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{Idle: true})
		h.guard(t, "watch", test.answers...)
		h.requireLent(t, test.lent, name)
		require.False(t, h.has("etc/k0s.token"), name)
	}
}

func TestGuard_CleansIfAgentCannotReportProgram(t *testing.T) {
	long(t)
	t.Parallel()
	const matches, failed = "exit 3", `[ "$2" != is-active ]`
	for name, test := range map[string]struct {
		answer, agent, systemctl string
		lent                     bool
	}{
		"rejected credential": {forbidden, matches, "", false},
		"new CA":              {untrusted, matches, "", false},
		"failed agent":        {present, matches, failed, false},
		"outage":              {"", matches, "", true},
		"no program":          {forbidden, "", failed, true},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{})
		h.program(t, "5spot-reclaim-agent", test.agent)
		h.program(t, "systemctl", test.systemctl)
		h.guard(t, "watch", present, test.answer, test.answer, test.answer)
		h.requireLent(t, test.lent, name)
	}
}

func TestGuard_DoesNotAddUpShortFailuresOfTheAgent(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.program(t, "5spot-reclaim-agent", "exit 3")
	h.guard(t, "watch", present, forbidden, forbidden, present, forbidden, forbidden)
	h.requireLent(t, true, "the agent could report in between")
}

func TestGuard_WaitsAnHourForK0sToBeInstalled(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	status, output := h.joinAs(t, Join{})
	require.Zero(t, status, output)
	h.callGuard(t, "node=uninstalled waited=3590; decide")
	require.True(t, h.has("var/lib/5spot-host"))
	h.callGuard(t, "node=uninstalled waited=3600; decide")
	h.requireLent(t, false, "after an hour")
}

func TestGuard_EndsIdlePriorityBeforeItStopsK0s(t *testing.T) {
	t.Parallel()
	const idle = "sys/fs/cgroup/kubepods.slice/cpu.idle"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{Idle: true})
	h.write(t, idle, "1\n")
	h.program(t, "systemctl", `[ "$*" != "stop k0sworker" ] || cp `+idle+` at-stop`)
	h.callGuard(t, "on_reclaim java")
	require.Equal(t, "0\n", h.read(t, "at-stop"))
}

func TestGuard_EndsPodsOnSignalThenCleans(t *testing.T) {
	t.Parallel()
	const kill = "sys/fs/cgroup/kubepods/cgroup.kill"
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{})
		h.touch(t, kill)
		h.program(t, "systemctl", `[ "$*" != "stop k0sworker" ] || { cp `+kill+` killed && mv killed stopped; }`)
		// The signal arrives during a request to a silent API server, which lasts until k0s is stopped.
		h.program(t, "curl", `printf '%s\n' 'process-match: $(touch run) \c' >var/lib/5spot-host/reclaim
until [ -e stopped ]; do /bin/sleep 0.05; done`)
		h.program(t, "sleep", `[ -s stopped ] && [ -s var/lib/k0s/kubelet.conf ] && echo "$1" >>pauses`)
		status, output := h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
		require.Zero(t, status, "the pods are killed before k0s is stopped: %s", output)
		require.Contains(t, output, `has not acted on a request: process-match: $(touch run) \c`)
		require.GreaterOrEqual(t, strings.Count(h.read(t, "pauses"), "\n"), 3, "the agent keeps its credential for a while")
		h.requireLent(t, false, "after a signal")
	})
}

func TestGuard_EndsKubeletAndPodsWhenItsNodeIsDeleted(t *testing.T) {
	t.Parallel()
	const kill = "sys/fs/cgroup/kubepods/cgroup.kill"
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{}) // with clean-up commands of the user
		h.guard(t, "watch", present)
		h.touch(t, kill)
		kubelet := exec.CommandContext(t.Context(), "sleep", "600")
		require.NoError(t, kubelet.Start())
		h.write(t, "run/k0s/kubelet.pid", fmt.Sprintln(kubelet.Process.Pid))
		h.write(t, fmt.Sprintf("proc/%d/cmdline", kubelet.Process.Pid), "kubelet\x00--config=/run/k0s/kubelet/config.yaml\x00")
		h.program(t, "systemctl", `[ "$*" != "stop k0sworker" ] || { flock -n var/lib/5spot-host true || cp `+kill+` locked; touch stopped; }`)
		h.program(t, "curl", `echo a >var/lib/5spot-host/node-deleted; until [ -e stopped ]; do /bin/sleep 0.05; done`)
		h.program(t, "sleep", "")
		_, output := h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
		require.Contains(t, output, "the Node was deleted after a request")
		require.Equal(t, "1\n", h.read(t, "locked"), "the pods are killed, and no other clean-up runs while k0s stops")
		require.NoError(t, kubelet.Process.Signal(syscall.SIGTERM))
		require.EqualError(t, kubelet.Wait(), "signal: killed")
		h.requireLent(t, false, "without k0smotron")
	})
}

func TestGuard_IgnoresNodeOfEarlierJoinAndStalePID(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{ControllerCleansUp: true})
	owners := exec.CommandContext(t.Context(), "sleep", "600")
	require.NoError(t, owners.Start())
	h.write(t, "run/k0s/kubelet.pid", fmt.Sprintln(owners.Process.Pid))
	h.write(t, fmt.Sprintf("proc/%d/cmdline", owners.Process.Pid), "kubelet\x00--config=/var/lib/kubelet/config.yaml\x00")
	h.write(t, "var/lib/5spot-host/node", "a\n")
	deleted := func(uid string) bool {
		h.callGuard(t, "on_deleted "+uid)
		return h.has("var/lib/5spot-host/leaving")
	}
	require.False(t, deleted("b"))
	require.True(t, deleted("a"))
	require.NoError(t, owners.Process.Signal(syscall.SIGTERM))
	require.EqualError(t, owners.Wait(), "signal: terminated")
}

func TestGuard_KillsOnlyTheRuntimeOfK0s(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{})
		ends, previous := map[*exec.Cmd]string{}, 0
		// A process without a cgroup is the child of the previous one.
		for _, process := range []struct{ cgroup, comm, end string }{
			{"kubepods.slice/k0sworker.service", "containerd", "killed"},
			{"systemd/system.slice/k0sworker.service", "containerd-shim", "killed"},
			{"", "container", "killed"},
			{"5spot.slice/k0sworker.service", "k0s", "terminated"},
			{"", "helper of k0s", "terminated"},
			{"system.slice/containerd.service", "containerd", "terminated"},
			{"system.slice/docker-1.scope/system.slice/k0sworker.service", "containerd", "terminated"},
		} {
			cmd := exec.CommandContext(t.Context(), "sleep", "600")
			require.NoError(t, cmd.Start())
			list := "sys/fs/cgroup/" + process.cgroup + "/cgroup.procs"
			if process.cgroup == "" {
				list = fmt.Sprintf("proc/%d/task/1/children", previous)
			}
			h.write(t, list, fmt.Sprintln(cmd.Process.Pid))
			h.write(t, fmt.Sprintf("proc/%d/comm", cmd.Process.Pid), process.comm+"\n")
			ends[cmd], previous = process.end, cmd.Process.Pid
		}
		h.callGuard(t, "on_reclaim java")
		for cmd, end := range ends {
			require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
			require.EqualError(t, cmd.Wait(), "signal: "+end)
		}
	})
}

// Before 7.86, curl sends requests for the addresses in NO_PROXY to the proxy, which refuses them.
func TestGuard_UsesKubectlIfCurlFails(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.program(t, "curl", "echo refused; exit 56")
	h.program(t, "k0s", `[ "$1" = kubectl ] && echo '`+present+`'`)
	h.program(t, "sleep", "false")
	h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
	require.Equal(t, "a\n", h.read(t, "var/lib/5spot-host/node"))
}

func TestGuard_KeepsTokenUntilItIsUsed(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	require.NoError(t, os.Remove(h.root+"/var/lib/k0s/kubelet.conf"))
	h.guard(t, "watch", "")
	require.True(t, h.has("etc/k0s.token"))
}

func TestGuard_StartsK0sAfterBootUnlessNodeIsGone(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{Idle: true})
		h.guard(t, "watch", present)
		require.Zero(t, h.guard(t, "before-k0s", present))
		require.Contains(t, h.read(t, "sys/fs/cgroup/cgroup.subtree_control"), "+hugetlb")
		require.Zero(t, h.guard(t, "before-k0s", ""))
		require.Equal(t, 1, h.guard(t, "before-k0s", notFound))
		h.guard(t, "watch", "")
		h.requireLent(t, false, "deleted while the host was off")
	})
}

func TestGuard_PreparesSliceOnCgroupV1(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	require.NoError(t, os.Remove(h.root+"/sys/fs/cgroup/cgroup.controllers"))
	h.touch(t, "etc/systemd/system/k3s.service", "sys/fs/cgroup/hugetlb/tasks", "sys/fs/cgroup/cpu/5spot.slice/cpu.idle")
	h.lend(t, Join{Idle: true})
	require.Zero(t, h.guard(t, "before-k0s"))
	require.Contains(t, h.read(t, unitPath), "--cgroup-root=/5spot.slice", "k3s needs kubepods.slice")
	require.True(t, h.has("sys/fs/cgroup/hugetlb/5spot.slice"))
	require.Equal(t, "1\n", h.read(t, "sys/fs/cgroup/cpu/5spot.slice/cpu.idle"))
	h.cleanUp(t, "ws-1")
	require.Equal(t, "0\n", h.read(t, "sys/fs/cgroup/cpu/5spot.slice/cpu.idle"), "killed pods need the processor to end")
}

func TestGuard_CompletesInterruptedCleanUp(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.program(t, "k0s", "rm "+unitPath)
	h.cleanUp(t, "ws-1")
	require.True(t, h.has("var/lib/5spot-host/leaving"))
	h.program(t, "k0s", reset)
	require.Zero(t, h.guard(t, "watch", ""))
	h.requireLent(t, false, "without the API server")
	require.False(t, h.has("var/lib/k0s"))
}

func TestGuard_FollowsWorkerProfile(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{Idle: true})
		h.write(t, "run/k0s/kubelet/config.yaml", "cgroupRoot: /k0s.slice\nsystemReserved:\n  cpu: \"6\"\n  memory: 4Gi\n")
		h.guard(t, "watch", present, present)
		require.NotContains(t, h.read(t, unitPath), "cgroup")
		require.Contains(t, h.read(t, unitPath), `\x20--system-reserved=memory=8192Mi,cpu=6,memory=4Gi `)
		require.False(t, h.has("etc/systemd/system/k0sworker.service.d/10-5spot-priority.conf"))
		require.Equal(t, 1, strings.Count(h.read(t, "calls"), "start --no-block k0sworker"))
	})
}

func TestGuard_KeepsK0sRunningIfProfileChangesNothing(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.write(t, unitPath, "[Service]\n\n"+strings.Replace(h.read(t, unitPath), "=memory=", "=cpu=1,memory=", 1))
	h.write(t, "run/k0s/kubelet/config.yaml", "systemReserved:\n  memory: 4Gi\n")
	h.guard(t, "watch", present, present)
	require.True(t, h.has("var/lib/5spot-host/profile-read"))
	require.NotContains(t, h.read(t, "calls"), "stop k0sworker")
}

func TestGuard_AsksForHostNameThatK0sStartedWith(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "--hostname-override=ws-1", "", 1))
	h.program(t, "uname", "echo WS-1") // set by one of the user's preK0sCommands
	require.Zero(t, h.guard(t, "before-k0s"))
	h.program(t, "uname", "echo renamed-by-owner")
	h.guard(t, "watch", present, notFound, notFound, notFound)
	h.requireLent(t, false, "the Node ws-1 is deleted")
}

func TestGuard_KeepsUploadsOfNextAttemptWhileK0sRestarts(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	require.Zero(t, h.guard(t, "before-k0s"))
	require.False(t, h.has(directory))
	h.touch(t, directory+"/clean.sh")
	require.Zero(t, h.guard(t, "before-k0s"))
	require.True(t, h.has(directory+"/clean.sh"))
}

func TestGuard_CleansHostOfOwnerAfterTwelveSilentHours(t *testing.T) {
	long(t)
	t.Parallel()
	silence := slices.Repeat([]string{""}, 5) // four steps of the clock
	for name, test := range map[string]struct {
		hasOwner bool
		step     string
		boots    [][]string
		lent     bool
	}{
		"one boot":          {true, "30", [][]string{silence}, true},
		"two boots":         {true, "30", [][]string{silence, silence}, false},
		"a server":          {false, "30", [][]string{silence, silence}, true},
		"an answer":         {true, "30", [][]string{silence, {present}, silence, silence}, true},
		"a night suspended": {true, "50000", [][]string{silence, silence}, true},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{HasOwner: test.hasOwner})
		h.write(t, "var/lib/5spot-host/silence", strings.Repeat("30\n", 12*120-8))
		h.program(t, "date", "echo >>clock; echo $(($(wc -l <clock) * "+test.step+"))")
		for _, answers := range test.boots {
			h.guard(t, "watch", answers...)
		}
		h.requireLent(t, test.lent, name)
	}
}
