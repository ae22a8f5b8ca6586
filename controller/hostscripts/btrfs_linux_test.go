package hostscripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

const dataDirectory = "/var/lib/k0s"

// newHostOnBtrfs returns a workstation whose /var/lib is a Btrfs file system.
func newHostOnBtrfs(t *testing.T) *host {
	t.Helper()
	ownMounts(t)
	h, image := newWorkstation(t, os.Getenv("PATH")), filepath.Join(t.TempDir(), "disk")
	run(t, "truncate", "-s", "2G", image)
	run(t, need(t, "mkfs.btrfs"), "-q", image)
	if err := exec.CommandContext(t.Context(), "mount", "-o", "loop", image, h.root+"/var/lib").Run(); err != nil {
		lack(t, "loop devices and Btrfs", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(h.root+"/var/lib", unix.MNT_DETACH) })
	h.program(t, "btrfs", "exec "+need(t, "btrfs")+` "$@"`)
	return h
}

func TestBtrfs_SnapshotHasNoDataOfTheLoan(t *testing.T) {
	t.Parallel()
	h := newHostOnBtrfs(t)
	h.lend(t, Join{Directories: []string{dataDirectory}})
	require.True(t, h.has("var/lib/k0s/kubelet.conf"))
	run(t, "btrfs", "subvolume", "snapshot", h.root+"/var/lib", h.root+"/var/lib/night")
	require.False(t, h.has("var/lib/night/k0s/kubelet.conf"))
	h.cleanUp(t, "ws-1")
	require.False(t, h.has(dataDirectory))
}

func TestBtrfs_SubvolumeOfOwnerComesBackAndBlocksNoJoin(t *testing.T) {
	t.Parallel()
	h := newHostOnBtrfs(t)
	run(t, "btrfs", "subvolume", "create", h.root+dataDirectory)
	require.NoError(t, os.Chmod(h.root+dataDirectory, 0o711))
	before := h.snapshot(t)
	h.lend(t, Join{Directories: []string{dataDirectory}, Files: []string{dataDirectory + "/kubelet/config.json"}})
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.snapshot(t))
	run(t, "btrfs", "subvolume", "show", h.root+dataDirectory)
}

// Without the program btrfs, the subvolume comes back as a directory, which df takes for another disk.
func TestBtrfs_DeletedSubvolumeIsNoMissingDisk(t *testing.T) {
	t.Parallel()
	h := newHostOnBtrfs(t)
	run(t, "btrfs", "subvolume", "create", h.root+dataDirectory)
	h.program(t, "btrfs", "exit 127")
	h.lend(t, Join{Directories: []string{dataDirectory}, Files: []string{dataDirectory + "/kubelet/config.json"}})
	h.cleanUp(t, "ws-1")
	h.requireLent(t, false, "no file is waiting")
}
