package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFiles_ComeBackWhateverTheirName(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		join := Join{Files: []string{"/etc/ends with a space ", `/etc/a\tb`, "/etc/[a]*", "/etc/-n"}}
		for _, file := range join.Files {
			h.write(t, file, "of the owner")
		}
		before := h.tree(t)
		h.lend(t, join)
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	})
}

// The home is encrypted, and is not mounted when the host is cleaned after a boot.
func TestFiles_AreNotCopiedOutOfTheirFileSystem(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, "home/ada/.docker/config.json", "of the owner")
	h.lend(t, Join{Files: []string{"/home/ada/.docker/config.json"}, Directories: []string{"/var/lib/k0s"}})
	require.NoError(t, os.Rename(h.root+"/home/ada", t.TempDir()+"/ada"))
	h.cleanUp(t, "ws-1")
	require.False(t, h.has("home/ada"))
}

func TestCleanUp_RestoresModesInDataDirectory(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newHostWithFiles(t, path)
		require.NoError(t, os.Chmod(h.root+"/var/lib/k0s/kubelet", 0o710))
		require.NoError(t, os.Mkdir(h.root+"/var/lib/k0s/lost+found", 0o700))
		h.lend(t, join)
		h.cleanUp(t, "ws-1")
		info, err := os.Stat(h.root + "/var/lib/k0s/kubelet")
		require.NoError(t, err)
		require.EqualValues(t, 0o710, info.Mode().Perm(), "the directory protects the credentials in it")
		require.True(t, h.has("var/lib/k0s/lost+found"))
	})
}

// The user's commands have mounted a cache into the data directory, and then the download has failed.
func TestJoin_FollowsFailedJoinThatHasMounted(t *testing.T) {
	t.Parallel()
	for _, busy := range []bool{false, true} {
		h := newWorkstation(t, os.Getenv("PATH"))
		join := Join{Directories: []string{"/var/lib/k0s"}}
		status, output := h.joinAs(t, join)
		require.Zero(t, status, output)
		h.touch(t, "var/lib/k0s/cache/a")
		h.write(t, "proc/mounts", "/dev/sdb "+h.root+"/var/lib/k0s/cache ext4 rw 0 0\n")
		want := StatusForeignFiles
		h.program(t, "umount", "exit 1")
		if !busy {
			h.program(t, "umount", `mv "$2/a" opt/cached && : >proc/mounts`)
			want = 0
		}
		status, output = h.joinAs(t, join)
		require.Equal(t, want, status, output)
		require.True(t, h.has("opt/cached") || h.has("var/lib/k0s/cache/a"))
	}
}

func TestProtect_HidesReplacedNetworkOfOwner(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.program(t, "nft", "")
	h.write(t, "etc/cni/net.d/kubeconfig", "of the owner")
	h.lend(t, Join{Isolation: "Full", Files: []string{"/etc/cni/net.d/kubeconfig"}})
	h.protect(t, "once")
	require.Equal(t, clusters, h.read(t, "var/lib/5spot-host/private/etc/cni/net.d/kubeconfig"))
	require.False(t, h.has("var/lib/5spot-host/private/etc/cni/net.d/.kubeconfig.5spot"))
}

func TestJoin_FindsAPIServerInHostsFileOfUser(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.program(t, "nft", "")
	h.program(t, "getent", `[ "$1" = ahosts ] && grep "$2" etc/hosts`)
	h.sh(t, "-c", `echo "server: https://api.example:6443" | gzip | base64 >"$0/token"`, h.root)
	h.write(t, StagedPath(0), "192.0.2.7 api.example\n")
	h.lend(t, Join{Isolation: "Full", Files: []string{"/etc/hosts"}})
	require.Contains(t, h.read(t, "var/lib/5spot-host/data"), "api 192.0.2.7\n")
}
