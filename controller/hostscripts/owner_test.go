package hostscripts

import (
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanUp_PodCannotNameOwnersFiles(t *testing.T) {
	t.Parallel()
	const container, plugin = "var/lib/k0s/containerd/1/fs/", "opt/cni/bin/macvlan"
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.touch(t, "run/netns/cni-lab", "var/lib/cni/networks/lab/10.88.0.2")
		h.lend(t, Join{})
		h.runPods(t)
		h.write(t, plugin, "of the owner")
		require.NoError(t, os.Symlink(h.root+"/"+plugin, h.root+"/"+container+"macvlan"))
		h.write(t, sandboxes, h.read(t, sandboxes)+"annotation=/run/netns/cni-lab\x00")
		h.write(t, "var/lib/cni/networks/lab/10.88.0.2\n", sandboxID)
		h.cleanUp(t, "ws-1")
		require.Subset(t, h.tree(t), map[string]string{plugin: "of the owner", "run/netns/cni-lab": "", "var/lib/cni/networks/lab/10.88.0.2": ""})
	})
}

func TestCleanUp_DoesNotWaitForPipeOfPod(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.runPods(t)
	require.NoError(t, syscall.Mkfifo(h.root+"/var/lib/k0s/containerd/1/bridge", 0o600))
	h.program(t, "cmp", `[ ! -p "$2" ] || touch blocked`)
	h.cleanUp(t, "ws-1")
	require.False(t, h.has("blocked") || h.has("opt/cni/bin/bridge"))
}

func TestCleanUp_SparesK0sInOwnersContainer(t *testing.T) {
	t.Parallel()
	h := newLentHost(t, os.Getenv("PATH"))
	shim := exec.CommandContext(t.Context(), "sleep", "3600")
	require.NoError(t, shim.Start())
	pid := strconv.Itoa(shim.Process.Pid)
	h.write(t, "proc/"+pid+"/comm", "containerd-shim\n")
	h.write(t, "proc/"+pid+"/cmdline", "containerd-shim-runc-v2\x00-address\x00/run/k0s/containerd.sock\x00")
	h.write(t, "proc/"+pid+"/status", "NSpid:\t"+pid+"\t312\n")
	h.cleanUp(t, "ws-1")
	require.NoError(t, shim.Process.Signal(syscall.SIGTERM))
	require.EqualError(t, shim.Wait(), "signal: terminated")
}

func TestJoin_RefusesDirectoriesOfOwnersCluster(t *testing.T) {
	long(t)
	t.Parallel()
	for says, owners := range map[string][]string{
		"a k0s of its owner":        {"run/k0s/status.sock", "var/lib/k0s/kubelet.conf"}, // started without a service
		"remove --kubelet-root-dir": {"etc/systemd/system/k3s.service"},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		join := Join{StandardKubeletDirectory: true}
		h.lend(t, join)
		h.cleanUp(t, "ws-1")
		h.touch(t, owners...)
		t.Run(says, func(t *testing.T) {
			status, output := h.joinAs(t, join)
			require.Equal(t, StatusUnchecked, status)
			require.Contains(t, output, says)
		})
	}
}
