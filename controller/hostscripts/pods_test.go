package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// The kernel writes cgroup.procs again after each seek, without the processes that have ended.
func TestKillRuntime_KillsEachShimOfARealCgroup(t *testing.T) {
	proctest.NeedRoot(t)
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, cgroup := newHost(t, path), newCgroupV2(t)
		slice := filepath.Join(h.root, "sys/fs/cgroup/kubepods.slice")
		require.NoError(t, os.MkdirAll(slice, 0o750))
		require.NoError(t, os.Symlink(cgroup, filepath.Join(slice, "k0sworker.service")))
		shims := make([]*exec.Cmd, 50)
		for i := range shims {
			shims[i] = exec.CommandContext(t.Context(), "sleep", "600")
			require.NoError(t, shims[i].Start())
			pid := shims[i].Process.Pid
			require.NoError(t, os.WriteFile(filepath.Join(cgroup, "cgroup.procs"), fmt.Append(nil, pid), 0o600))
			h.write(t, fmt.Sprintf("proc/%d/comm", pid), "containerd-shim\n")
		}
		h.sh(t, "-c", "root=$0\n"+code("pods.sh")+"\nkill_runtime", h.root)
		ends := map[string]int{}
		for _, shim := range shims {
			require.NoError(t, shim.Process.Signal(syscall.SIGTERM))
			ends[shim.Wait().Error()]++
		}
		require.Equal(t, map[string]int{"signal: killed": len(shims)}, ends)
	})
}

func TestKillCgroup_ReadsUntilNoProcessIsNew(t *testing.T) {
	t.Parallel()
	// Processes stay in the list while they end. 0 stands for one of another PID namespace.
	const stubs = `
find() { echo 0; seq 1000001 $last; [ ! -e "$0/forked" ] || echo 7; touch "$0/forked"; }
kill() { echo "$2 and $(($# - 2)) more"; }
last=$1; kill_cgroup "$0"`
	onEachShell(t, func(t *testing.T, path string) {
		few, many := newHost(t, path), newHost(t, path)
		_, kills := few.sh(t, "-c", code("pods.sh")+stubs, few.root, "1000003")
		require.Equal(t, "1000001 and 2 more\n7 and 0 more\n", kills)
		_, kills = many.sh(t, "-c", code("pods.sh")+stubs, many.root, "1017000")
		require.Contains(t, kills, "1000001 and 17000 more", "the list is too long for an argument")
	})
}

func TestKillCgroup_RaisesPriorityAfterSignalsButBeforeCgroupKill(t *testing.T) {
	t.Parallel()
	const stubs = `
find() { echo 1000001; }
kill() { echo killed >"$0/killed"; }
raise_priority() { cat "$1"/*kill*; }
kill_cgroup "$0"`
	onEachShell(t, func(t *testing.T, path string) {
		v1, v2 := newHost(t, path), newHost(t, path)
		_, before := v1.sh(t, "-c", code("pods.sh")+stubs, v1.root)
		require.Equal(t, "killed\n", before)
		v2.write(t, "cgroup.kill", "unwritten\n")
		_, before = v2.sh(t, "-c", code("pods.sh")+stubs, v2.root)
		require.Equal(t, "unwritten\n", before)
	})
}

// newCgroupV2 returns the directory of an empty cgroup of this machine.
func newCgroupV2(t *testing.T) string {
	t.Helper()
	top := "/sys/fs/cgroup"
	if !exists(top + "/cgroup.controllers") {
		top += "/unified"
	}
	cgroup, err := os.MkdirTemp(top, "5spot-test-") //nolint:usetesting // a cgroup, not a temporary directory
	if err != nil {
		require.Empty(t, os.Getenv("CI"), "cannot create a cgroup of version 2: %v", err)
		t.Skip("cannot create a cgroup of version 2:", err)
	}
	t.Cleanup(func() { require.NoError(t, os.Remove(cgroup)) })
	return cgroup
}

// A kubelet that outlives its pods starts them again, and reports them as failed.
func TestKill_BeginsWithTheKubelet(t *testing.T) {
	t.Parallel()
	guard, _, _ := strings.Cut(assembled("guard.sh"), `if [ "$1" = watch ]`)
	const kubelet, containerd, pod = "9000001\n", "9000002\n", "9000003\n" // above the kernel's highest PID
	for name, test := range map[string]struct{ call, ownersUnit, first string }{
		"guard":                   {"on_reclaim java", "other", kubelet + containerd + pod},
		"clean-up":                {"clean_up", "other", kubelet + pod},
		"k0s controller of owner": {"clean_up", "k0scontroller", pod},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.lend(t, Join{Idle: true})
			h.touch(t, "etc/systemd/system/"+test.ownersUnit+".service")
			h.write(t, "run/k0s/kubelet.pid", kubelet)
			h.write(t, "proc/9000001/cmdline", "kubelet\x00--config=/run/k0s/kubelet/config.yaml\x00")
			h.write(t, "proc/9000002/comm", "containerd\n")
			h.write(t, "sys/fs/cgroup/kubepods.slice/k0sworker.service/cgroup.procs", containerd)
			h.write(t, "sys/fs/cgroup/kubepods.slice/kubepods/pod1/cgroup.procs", pod)
			h.program(t, "systemctl", `echo "$*" >>order`)
			h.sh(t, "-c", guard+`kill() { echo "$2" >>"$root/order"; }; `+test.call, h.root+"/var/lib/5spot-host/guard.sh", "", h.root)
			first, _, _ := strings.Cut(h.read(t, "order"), "stop k0sworker")
			require.Equal(t, test.first, first)
		})
	}
}
