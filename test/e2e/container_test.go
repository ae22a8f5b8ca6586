package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// address is the address of the host for k0smotron. The node shares the network of this machine.
const address = "127.0.0.1"

// container is a host in systemd-nspawn.
type container struct{ *systemdnode.Node }

// bootContainer boots a node with an SSH server, k0s and these images, which are files that containerd
// can import. The node has not joined a cluster.
func bootContainer(t *testing.T, ssh *systemdnode.SSH, binaries string, images ...string) *container {
	t.Helper()
	requireNoKubelet(t)
	h := &container{}
	h.Node = systemdnode.Boot(t, systemdnode.Options{
		Name:     "workstation",
		CgroupV1: cgroupV1(),
		SSH:      ssh,
		Furnish:  func(root string) error { return furnish(root, images) },
		// runc needs both system calls, which systemd-nspawn forbids by default.
		Args: []string{"--capability=all", "--system-call-filter=@keyring bpf", "--bind-ro=" + binaries + ":/opt/kubernetes"},
	})
	t.Cleanup(func() { h.leave(); removeCgroups(t) })
	return h
}

func furnish(root string, images []string) error {
	if err := os.CopyFS(root, os.DirFS("root")); err != nil {
		return err
	}
	directory := filepath.Join(root, "opt/images")
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return err
	}
	for i, image := range images {
		content, err := os.ReadFile(image)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(directory, fmt.Sprintf("%d.tar", i)), content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// leave cleans up, whatever state the test has ended in.
func (h *container) leave() {
	if h.Leader() != 0 {
		_, _ = h.Output("k0s", "stop")
		_, _ = h.Output("k0s", "reset")
		h.Stop()
	}
}

func (h *container) Output(command ...string) (string, error) {
	out, err := h.Enter(command...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func cgroupV1() bool {
	_, err := os.Stat("/sys/fs/cgroup/memory/cgroup.procs")
	return err == nil
}

// podCgroups returns the cgroups of pods on this machine, which include those of the node.
func podCgroups() []string {
	var all []string
	for _, pattern := range []string{"/sys/fs/cgroup/kubepods*", "/sys/fs/cgroup/*/kubepods*", "/sys/fs/cgroup/*/k8s.io"} {
		found, _ := filepath.Glob(pattern)
		all = append(all, found...)
	}
	return all
}

// requireNoKubelet fails the test if this machine runs a kubelet, because its pods could not be
// distinguished from the node's.
func requireNoKubelet(t *testing.T) {
	t.Helper()
	for _, dir := range podCgroups() {
		if processes, err := os.ReadFile(filepath.Join(dir, "cgroup.procs")); err == nil && len(processes) > 0 {
			controlplane.Unavailable(t, "this machine runs pods itself, in "+dir)
		}
	}
}

// removeCgroups removes the cgroups that a kubelet and containerd leave behind.
func removeCgroups(t *testing.T) {
	t.Helper()
	for _, dir := range podCgroups() {
		out, err := exec.Command("find", dir, "-depth", "-type", "d", "-exec", "rmdir", "{}", ";").CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	require.Empty(t, podCgroups())
}
