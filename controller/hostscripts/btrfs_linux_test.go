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

// rollBack replaces /var/lib with a snapshot of it, as a boot into that snapshot does.
func (h host) rollBack(t *testing.T) {
	t.Helper()
	run(t, "btrfs", "subvolume", "snapshot", h.root+"/var/lib", h.root+"/var/lib/night")
	run(t, "mount", "--bind", h.root+"/var/lib/night", h.root+"/var/lib")
	t.Cleanup(func() { _ = unix.Unmount(h.root+"/var/lib", unix.MNT_DETACH) })
}

// useBusyBoxFor replaces one program of the host.
func (h *host) useBusyBoxFor(t *testing.T, name string) {
	t.Helper()
	h.program(t, name, "exec "+need(t, "busybox")+" "+name+` "$@"`)
}

func TestBtrfs_RolledBackHostCleansItselfAtOnce(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		k0sFirst, busyBox, ownersSubvolume bool
	}{
		"the guard starts first":   {},
		"k0s starts first":         {k0sFirst: true},
		"BusyBox":                  {busyBox: true},
		"a subvolume of the owner": {ownersSubvolume: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, join := newHostOnBtrfs(t), Join{Directories: []string{dataDirectory}}
			if test.busyBox {
				h.useBusyBoxFor(t, "stat")
			}
			if test.ownersSubvolume {
				run(t, "btrfs", "subvolume", "create", h.root+dataDirectory)
			}
			h.lend(t, join)
			require.Zero(t, h.guard(t, "before-k0s"))
			h.guard(t, "watch", present)
			h.requireLent(t, true, "before the rollback")
			h.rollBack(t)
			if test.k0sFirst {
				require.Equal(t, 1, h.guard(t, "before-k0s"))
			}
			h.guard(t, "watch", "")
			h.requireLent(t, false, "without the API server")
			h.lend(t, join)
		})
	}
}

func TestBtrfs_LateDataDiskEndsNoLoan(t *testing.T) {
	t.Parallel()
	for _, mountPoint := range []string{"directory", "stub of an earlier rollback"} {
		t.Run(mountPoint, func(t *testing.T) {
			t.Parallel()
			h := newHostOnBtrfs(t)
			if mountPoint != "directory" {
				run(t, "btrfs", "subvolume", "create", h.root+dataDirectory)
				h.rollBack(t)
			}
			require.NoError(t, os.MkdirAll(h.root+dataDirectory, 0o750))
			run(t, "btrfs", "subvolume", "create", h.root+"/var/lib/data")
			run(t, "mount", "--bind", h.root+"/var/lib/data", h.root+dataDirectory)
			h.write(t, "proc/mounts", "data "+h.root+dataDirectory+" btrfs rw 0 0\n")
			h.lend(t, Join{Directories: []string{dataDirectory}})
			require.Zero(t, h.guard(t, "before-k0s"))
			h.guard(t, "watch", present)

			require.NoError(t, unix.Unmount(h.root+dataDirectory, 0))
			h.touch(t, "proc/mounts")
			require.Zero(t, h.guard(t, "before-k0s"))
			h.guard(t, "watch", "", "", "", "")
			h.requireLent(t, true, "the disk is not yet mounted")
		})
	}
}

func TestBtrfs_DiskLimitHoldsWithBusyBox(t *testing.T) {
	t.Parallel()
	h := newHostOnBtrfs(t)
	h.useBusyBoxFor(t, "df")
	h.lend(t, Join{Directories: []string{dataDirectory}, Isolation: "Files", OwnDiskThresholds: true})
	run(t, "btrfs", "subvolume", "show", h.root+dataDirectory)
	require.Regexp(t, `nodefs.available<[1-9][0-9]{2}Mi`, h.expand(t, EvictionFlags), "half of less than 2 GiB")
}

// The guard starts during the join, which would go on without its record.
func TestBtrfs_StubFromBeforeTheJoinIsNoRollback(t *testing.T) {
	t.Parallel()
	h := newHostOnBtrfs(t)
	run(t, "btrfs", "subvolume", "create", h.root+dataDirectory)
	h.rollBack(t)
	status, output := h.joinAs(t, Join{Directories: []string{dataDirectory}})
	require.Zero(t, status, output)
	h.guard(t, "watch", "")
	require.True(t, h.has("var/lib/5spot-host"))
}
