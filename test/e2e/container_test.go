package e2e

import (
	"os"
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
func bootContainer(t testing.TB, ssh *systemdnode.SSH, binaries string, images ...string) *container {
	t.Helper()
	return bootContainerWith(t, containerOptions(t, ssh, binaries, images...))
}

func containerOptions(t testing.TB, ssh *systemdnode.SSH, binaries string, images ...string) systemdnode.Options {
	return systemdnode.Options{
		Name:     "workstation",
		CgroupV1: cgroupV1(),
		SSH:      ssh,
		Furnish:  func(root string) { furnish(t, root, images...); furnishRealK0s(t, root, false) },
		// runc needs both system calls, which systemd-nspawn forbids by default.
		Args: []string{"--capability=all", "--system-call-filter=@keyring bpf", "--bind-ro=" + binaries + ":/opt/kubernetes"},
	}
}

func bootContainerWith(t testing.TB, options systemdnode.Options) *container {
	t.Helper()
	h := &container{systemdnode.Boot(t, options)}
	h.Run("/usr/local/sbin/node-fixups")
	h.Run("systemctl", "daemon-reexec") // systemd uses only the cgroup controllers that it could write at its start
	return h
}

// furnish writes k0s, the owner's program, its image and further images.
func furnish(t testing.TB, root string, images ...string) {
	require.NoError(t, os.CopyFS(root, os.DirFS("root")))
	idler := filepath.Join(t.TempDir(), "idler")
	require.NoError(t, controlplane.Build(t.Context(), idler, "./bats/idler"))
	systemdnode.WriteFiles(t, root, map[string]string{"root/java": read(t, idler), "opt/images/idler.tar": idlerArchive(t, read(t, idler))})
	for _, image := range images {
		run(t, "cp", image, filepath.Join(root, "opt/images"))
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
