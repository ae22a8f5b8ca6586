package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// newHostWithSecondDisk returns a host whose /etc/cni is a file system of its own, with a file that
// the join replaces and one that k0s reset deletes.
func newHostWithSecondDisk(t *testing.T, path string) (h *host, join Join, disk string) {
	t.Helper()
	ownMounts(t)
	h = newWorkstation(t, path)
	disk = h.root + "/etc/cni"
	require.NoError(t, os.Mkdir(disk, 0o750))
	require.NoError(t, unix.Mount("second", disk, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = unix.Unmount(disk, unix.MNT_DETACH) })
	for _, file := range []string{"etc/cni/login", "etc/cni/net.d/10-calico.conflist", "etc/pip.conf"} {
		h.write(t, file, "of the owner")
	}
	h.write(t, "proc/sys/kernel/panic", "0\n")
	h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
	return h, Join{Files: []string{"/etc/cni/login", "/etc/cni/new/secret", "/etc/pip.conf"}, Directories: []string{"/var/lib/k0s"}}, disk
}

func TestCleanUp_RetriesOnlyFilesThatItCouldNotRestore(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, join, disk := newHostWithSecondDisk(t, path)
		h.logged(t, "logger", "cat >>calls")
		h.program(t, "sleep", "")
		before := h.tree(t)
		h.lend(t, join)
		h.runPods(t)
		require.NoError(t, os.Remove(disk+"/net.d/10-calico.conflist"))
		require.NoError(t, unix.Mount("", disk, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
		h.cleanUp(t, "ws-1")
		require.False(t, h.has(unitPath) || h.has("var/lib/k0s") || h.has("var/lib/5spot-host/private"), "the rest does not wait")
		require.Equal(t, "of the owner", h.read(t, "etc/pip.conf"))
		for _, file := range []string{"login", "new/secret", "net.d/10-calico.conflist"} {
			if !h.prefersApplets(t) {
				require.Contains(t, h.read(t, "calls"), "This file cannot be restored yet: /etc/cni/"+file)
			}
		}

		// The owner turns on forwarding, and installs a k0s of his own.
		for path, content := range map[string]string{"proc/sys/net/ipv4/conf/all/forwarding": "1\n", unitPath: "ExecStart=k0s\n"} {
			h.write(t, path, content)
			before[path] = content
		}
		guard := []string{h.root + "/var/lib/5spot-host/guard.sh", "watch", h.root}
		status, output := h.sh(t, guard...)
		require.NotZero(t, status, "systemd starts the guard again: %s", output)
		status, output = h.joinAs(t, join)
		require.Equal(t, StatusWriteFailed, status, output)
		require.Contains(t, output, "/etc/cni/new/secret is not yet restored")

		require.NoError(t, unix.Mount("", disk, "", unix.MS_REMOUNT, ""))
		status, output = h.sh(t, guard...)
		require.Zero(t, status, output)
		require.Equal(t, before, h.tree(t))
	})
}

// An encrypted home is not mounted when the guard cleans the host after a power cut.
func TestCleanUp_WaitsForFileSystemThatIsNotMounted(t *testing.T) {
	t.Parallel()
	h, join, disk := newHostWithSecondDisk(t, os.Getenv("PATH"))
	require.NoError(t, os.RemoveAll(disk+"/net.d"))
	before, elsewhere := h.tree(t), t.TempDir()
	h.lend(t, join)
	require.NoError(t, unix.Mount(disk, elsewhere, "", unix.MS_MOVE, ""))
	h.write(t, "etc/cni/login", "below the mount point")
	h.cleanUp(t, "ws-1")
	require.NoError(t, unix.Mount(elsewhere, disk, "", unix.MS_MOVE, ""))
	h.lend(t, join)
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

func TestCleanUp_DoesNotWaitForRuntimeDirectoryOfUser(t *testing.T) {
	t.Parallel()
	ownMounts(t)
	h := newWorkstation(t, os.Getenv("PATH"))
	session := h.root + "/run/user/1000"
	require.NoError(t, os.MkdirAll(session, 0o750))
	require.NoError(t, unix.Mount("session", session, "tmpfs", 0, ""))
	h.lend(t, Join{Files: []string{"/run/user/1000/auth.json"}})
	require.NoError(t, unix.Unmount(session, unix.MNT_DETACH))
	h.cleanUp(t, "ws-1")
	h.requireLent(t, false, "the file is gone with the session")
}
