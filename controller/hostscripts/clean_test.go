package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

const (
	unitPath = "etc/systemd/system/k0sworker.service"
	// installed is the unit that k0s writes for k0smotron, with the arguments that the clean-up needs.
	installed = `[Service]
ExecStart=/usr/local/bin/k0s worker --data-dir=/srv/k0s --kubelet-extra-args=--hostname-override=ws-1\x20--cgroup-root=/lent\x20--v=2 ` +
		`--kubelet-root-dir=/srv/kubelet --labels=k0smotron.io/machine-name=ws-1,team=a --token-file=/etc/k0s.token
RestartSec=10
`
)

// lentGroups returns cgroups of the child cluster's pods, ownersGroups those of the owner's
// clusters and containers.
func lentGroups() []string {
	return []string{"lent/kubepods", "lent.slice/lent-kubepods.slice"}
}

func ownersGroups() []string {
	return []string{
		"kubepods", "kubepods.slice", // k3s
		"system.slice/docker-0123.scope/kubelet.slice/kubelet-kubepods.slice", // kind
		"docker/0123/kubelet/kubepods",                                        // kind, docker's cgroupfs driver
		"docker/0123/kubepods",                                                // k3d
		"lxc.payload.dev/kubepods",                                            // Kubernetes in LXC
		"machine.slice/libpod-0123.scope/container",                           // podman
		"user.slice/user-1000.slice/user@1000.service/x",                      // rootless podman
		"system.slice/containerd.service",                                     // docker's own containerd
	}
}

// newLentHost returns a workstation with k0s. Its programs write their calls into the file "calls".
func newLentHost(t *testing.T, path string) *host {
	t.Helper()
	h := newHost(t, path)
	h.logged(t, "systemctl", "")
	h.logged(t, "k0s", "rm -f "+unitPath)
	h.logged(t, "5spot-reclaim-agent", "")
	h.write(t, unitPath, strings.Replace(installed, "/usr", h.root+"/usr", 1))
	return &h
}

// cleanUp runs the clean-up commands like k0smotron, but with another root directory.
func (h *host) cleanUp(t *testing.T, machine string) {
	t.Helper()
	for _, command := range CleanUpCommands(machine) {
		status, output := h.sh(t, "-c", command+" "+h.root)
		require.Zero(t, status, output)
	}
}

func TestCleanUp_KillsThePodsThenStopsThenResets(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newLentHost(t, path)
		h.write(t, "sys/fs/cgroup/cgroup.controllers", "pids\n")
		for _, group := range append(lentGroups(), ownersGroups()...) {
			h.write(t, "sys/fs/cgroup/"+group+"/cgroup.kill", "")
		}
		h.write(t, "run/5spot-join/data", "")
		h.cleanUp(t, "ws-1")
		for _, group := range lentGroups() {
			require.Equal(t, "1\n", h.read(t, "sys/fs/cgroup/"+group+"/cgroup.kill"), group)
		}
		for _, group := range ownersGroups() {
			require.Empty(t, h.read(t, "sys/fs/cgroup/"+group+"/cgroup.kill"), group)
		}
		require.Equal(t, "systemctl stop k0sworker\n5spot-reclaim-agent uninstall\nk0s reset --data-dir=/srv/k0s --kubelet-root-dir=/srv/kubelet\n", h.read(t, "calls"))
		require.NoDirExists(t, filepath.Join(h.root, "run/5spot-join"))
	})
}

// sshd gives the command to the login shell. fish has escapes between apostrophes.
func TestCleanUpCommands_MeanTheSameInEveryLoginShell(t *testing.T) {
	t.Parallel()
	command := CleanUpCommands("ws-1")[0]
	require.Equal(t, 2, strings.Count(command, "'"))
	require.NotContains(t, command, `\\`)
	require.NotContains(t, command, `\'`)
}

func TestCleanUp_FindsPodsBelowCgroupRootOfProfile(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for root, group := range map[string]string{
			"/":           "kubepods.slice",
			"/k0s.slice/": "k0s.slice/kubepods",
			"/a-b/c":      "a_b.slice/a_b-c.slice/a_b-c-kubepods.slice",
		} {
			h := newLentHost(t, path)
			h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "--cgroup-root=/lent", "", 1))
			h.write(t, "run/k0s/kubelet/config.yaml", "cgroupRoot: "+root+"\n")
			h.write(t, "sys/fs/cgroup/pids/"+group+"/cgroup.kill", "")
			h.cleanUp(t, "ws-1")
			require.Equal(t, "1\n", h.read(t, "sys/fs/cgroup/pids/"+group+"/cgroup.kill"), root)
		}
	})
}

func TestCleanUp_RaisesWeightOfKilledPodsOnlyWithinItsSlice(t *testing.T) {
	t.Parallel()
	for root, want := range map[string]string{"/kubepods.slice": "262144\n", "/": "2\n"} {
		idle := "sys/fs/cgroup/cpu" + root + "/cpu.idle"
		h, shares := newLentHost(t, os.Getenv("PATH")), "sys/fs/cgroup/cpu"+root+"/kubepods/cpu.shares"
		h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "--cgroup-root=/lent", "--cgroup-root="+root, 1))
		h.write(t, shares, "2\n")
		h.write(t, idle, "1\n")
		weight := strings.Replace(shares, "shares", "weight", 1)
		h.write(t, weight, "1\n")
		h.write(t, "sys/fs/cgroup/cpu"+root+"/kubepods/cgroup.procs", "4194305\n") // above the highest PID
		h.cleanUp(t, "ws-1")
		require.Equal(t, root != "/", h.read(t, idle) == "0\n", root)
		require.Equal(t, want, h.read(t, shares), root)
		require.Equal(t, root != "/", h.read(t, weight) == "10000\n", root)
	}
}

func TestCleanUp_KeepsPodsOfOwnerInSharedCgroup(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const pods = "sys/fs/cgroup/pids/kubepods.slice/"
		h := newLentHost(t, path)
		h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "--cgroup-root=/lent", "", 1))
		h.touch(t, "etc/systemd/system/k3s.service", "srv/kubelet/pods/a-1/etc-hosts",
			pods+"cgroup.kill", pods+"kubepods-poda_1.slice/cgroup.kill", pods+"kubepods-podb_2.slice/cgroup.kill")
		h.cleanUp(t, "ws-1")
		require.Equal(t, "1\n", h.read(t, pods+"kubepods-poda_1.slice/cgroup.kill"))
		require.Empty(t, h.read(t, pods+"cgroup.kill")+h.read(t, pods+"kubepods-podb_2.slice/cgroup.kill"))
	})
}

// The kubelet can restart a pod between the first kill and its own end.
func TestCleanUp_KillsAgainWhenK0sHasStopped(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.write(t, "sys/fs/cgroup/cgroup.controllers", "pids\n")
	h.write(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill", "")
	h.program(t, "systemctl", fmt.Sprintf("cd %s/sys/fs/cgroup/lent/kubepods && mv cgroup.kill first && : >cgroup.kill", h.root))
	h.cleanUp(t, "ws-1")
	require.Equal(t, "1\n", h.read(t, "sys/fs/cgroup/lent/kubepods/first"))
	require.Equal(t, "1\n", h.read(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill"))
}

func TestCleanUp_KeepsK0sOfOtherMachine(t *testing.T) {
	t.Parallel()
	for _, machine := range []string{"ws", "ws-10", "s-1"} {
		h := newLentHost(t, os.Getenv("PATH"))
		h.write(t, "sys/fs/cgroup/cgroup.controllers", "pids\n")
		h.write(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill", "")
		h.cleanUp(t, machine)
		require.Empty(t, h.read(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill"))
		require.NoFileExists(t, filepath.Join(h.root, "calls"))
	}
}

// An owner can have a k0s worker. k0smotron labels only its own.
func TestCleanUp_KeepsK0sOfOwner(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "k0smotron.io/machine-name=ws-1,", "", 1))
	h.write(t, "sys/fs/cgroup/cgroup.controllers", "pids\n")
	h.write(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill", "")
	h.cleanUp(t, "ws-1")
	require.Empty(t, h.read(t, "sys/fs/cgroup/lent/kubepods/cgroup.kill"))
	require.NoFileExists(t, filepath.Join(h.root, "calls"))
}

// A machine that never joined may run the owner's own Kubernetes, whose pods are in the same
// cgroups.
func TestCleanUp_WithoutK0sKillsNothing(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	require.NoError(t, os.Remove(filepath.Join(h.root, unitPath)))
	h.write(t, "sys/fs/cgroup/cgroup.controllers", "pids\n")
	h.write(t, "sys/fs/cgroup/kubepods/cgroup.kill", "")
	h.cleanUp(t, "ws-1")
	require.Empty(t, h.read(t, "sys/fs/cgroup/kubepods/cgroup.kill"))
	require.Equal(t, "5spot-reclaim-agent uninstall\n", h.read(t, "calls"))
}

func TestCleanUp_KillsOnlyShimsOfK0s(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newLentHost(t, path)
		shim := func(socket string) *exec.Cmd {
			process := sleeper(t)
			directory := "proc/" + strconv.Itoa(process.Process.Pid)
			h.write(t, directory+"/comm", "containerd-shim\n")
			h.write(t, directory+"/cmdline", "/x/containerd-shim-runc-v2\x00-address\x00"+socket+"\x00")
			return process
		}
		left, owners := shim("/run/k0s/containerd.sock"), shim("/run/containerd/containerd.sock")
		container := sleeper(t)
		h.write(t, "proc/"+strconv.Itoa(left.Process.Pid)+"/task/1/children", strconv.Itoa(container.Process.Pid)+" ")
		h.cleanUp(t, "ws-1")
		requireKilled(t, left)
		requireKilled(t, container)
		requireAlive(t, owners)
	})
}

// TestCleanUp_KillsRealProcesses uses the cgroup hierarchies of this machine: version 1, 2 or both.
// One group in each is used as the root.
func TestCleanUp_KillsRealProcesses(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	hierarchies := map[string]string{"/sys/fs/cgroup": "", "/sys/fs/cgroup/unified": "", "/sys/fs/cgroup/pids": "pids"}
	tested := 0
	for hierarchy, mount := range hierarchies {
		if !exists(hierarchy + "/cgroup.procs") {
			continue
		}
		tested++
		onEachShell(t, func(t *testing.T, path string) {
			top, err := os.MkdirTemp(hierarchy, "5spot-test-") //nolint:usetesting // a cgroup can only be made in its hierarchy
			require.NoError(t, err)
			t.Cleanup(func() { _ = exec.Command("find", top, "-depth", "-type", "d", "-exec", "rmdir", "{}", ";").Run() })
			h := newLentHost(t, path)
			mountPoint := filepath.Join(h.root, "sys/fs/cgroup", mount)
			require.NoError(t, os.MkdirAll(filepath.Dir(mountPoint), 0o750))
			require.NoError(t, os.Symlink(top, mountPoint))
			lent, owners := startIn(t, top, lentGroups()), startIn(t, top, ownersGroups())
			h.cleanUp(t, "ws-1")
			for _, process := range lent {
				requireKilled(t, process)
			}
			for _, process := range owners {
				requireAlive(t, process)
			}
		})
	}
	require.NotZero(t, tested)
}

// startIn starts one process in a container of each group.
func startIn(t *testing.T, top string, groups []string) (processes []*exec.Cmd) {
	t.Helper()
	for _, group := range groups {
		group = filepath.Join(top, group, "pod/container")
		require.NoError(t, os.MkdirAll(group, 0o750))
		process := sleeper(t)
		require.NoError(t, os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(process.Process.Pid)), 0o600))
		processes = append(processes, process)
	}
	return processes
}

func sleeper(t *testing.T) *exec.Cmd {
	t.Helper()
	process := exec.Command("sleep", "3600")
	require.NoError(t, process.Start())
	t.Cleanup(func() { _ = process.Process.Kill(); _ = process.Wait() })
	return process
}

func requireKilled(t *testing.T, process *exec.Cmd) {
	t.Helper()
	ended := make(chan error, 1)
	go func() { ended <- process.Wait() }()
	select {
	case err := <-ended:
		require.ErrorContains(t, err, "killed")
	case <-time.After(time.Minute):
		require.Fail(t, "still alive")
	}
}

func requireAlive(t *testing.T, process *exec.Cmd) {
	t.Helper()
	state, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", process.Process.Pid))
	require.NoError(t, err)
	require.NotContains(t, string(state), ") Z ")
}
