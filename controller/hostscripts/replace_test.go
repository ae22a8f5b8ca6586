package hostscripts

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

const clusters = "of the new Machine"

// newHostWithFiles returns a host that has a file at most of the paths that a join writes to.
func newHostWithFiles(t *testing.T, path string) (*host, Join) {
	t.Helper()
	h := newWorkstation(t, path)
	for _, file := range []string{"etc/pip.conf", "home/ada/my npmrc", "home/ada/k0s", "var/lib/k0s/kubelet/config.json"} {
		h.write(t, file, "of the owner")
	}
	h.write(t, "etc/same", clusters)
	require.NoError(t, os.Chmod(h.root+"/etc/pip.conf", 0o664))
	require.NoError(t, os.Symlink("../home/ada/my npmrc", h.root+"/etc/my npmrc"))
	require.NoError(t, os.Symlink("missing", h.root+"/etc/dangling"))
	require.NoError(t, os.Symlink("../home/ada/k0s", h.root+"/opt/k0s"))
	return h, Join{
		Files: []string{
			"/etc/pip.conf", "/etc/my npmrc", "/etc/dangling", "/etc/same", "/etc/new/a/secret", "/etc/new/b/secret",
			"/var/lib/k0s/kubelet/config.json",
		},
		Program: "/opt/k0s", Overwritten: "/opt/k0s", Created: []string{"/opt/k0s"}, Directories: []string{"/var/lib/k0s"},
	}
}

// identities returns what a rename keeps of the owner's files, and a copy does not.
func (h host) identities(t *testing.T) (identities []any) {
	t.Helper()
	for _, path := range []string{"etc/pip.conf", "etc/my npmrc", "etc/dangling", "etc/same", "opt/k0s"} {
		info, err := os.Lstat(filepath.Join(h.root, path))
		require.NoError(t, err)
		identities = append(identities, path, info.Mode(), info.Sys().(*syscall.Stat_t).Ino)
	}
	return identities
}

func TestFiles_ComeBackAfterLoan(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newHostWithFiles(t, path)
		before, identities := h.tree(t), h.identities(t)
		for range 2 { // the second join finds the first
			h.lend(t, join)
			for _, file := range join.Files {
				require.Equal(t, clusters, h.read(t, file))
			}
			info, err := os.Stat(h.root + "/etc/pip.conf")
			require.NoError(t, err)
			require.EqualValues(t, 0o600, info.Mode(), "a Secret does not get the mode of the owner's file")
			require.Equal(t, "of the owner", h.read(t, "opt/k0s"), "it is used if the download fails")
			h.write(t, "opt/k0s", "downloaded")
			h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "k0s", h.root)
			require.NoError(t, os.RemoveAll(h.root+directory))
		}
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
		require.Equal(t, identities, h.identities(t))
	})
}

func TestFiles_AreUntouchedByRefusalAndBrokenUpload(t *testing.T) {
	t.Parallel()
	h, join := newHostWithFiles(t, os.Getenv("PATH"))
	h.touch(t, reclaim.KeepPath)
	before := h.tree(t)
	status, output := h.joinAs(t, join)
	require.Equal(t, StatusKept, status, output)
	require.Equal(t, before, h.tree(t))

	h.write(t, StagedPath(0), "a Secret")
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

// The power fails before the nth rename, during the join or during the clean-up.
func TestFiles_ComeBackAfterPowerCut(t *testing.T) {
	long(t)
	t.Parallel()
	mv := need(t, "mv")
	for _, renames := range []string{"0", "1", "2", "6", "7", "13", "14", "16"} {
		t.Run(renames, func(t *testing.T) {
			t.Parallel()
			h, join := newHostWithFiles(t, os.Getenv("PATH"))
			h.program(t, "mv", `echo >>renames; [ "$(wc -l <renames)" -le `+renames+` ] || kill -9 0; exec `+mv+` "$@"`)
			h.program(t, "sh", `cd "$OLDPWD"; [ -n "$GROUP" ] && exec /bin/sh "$@"; GROUP=1 setsid -w /bin/sh "$@"`)
			before, identities := h.tree(t), h.identities(t)
			if status, _ := h.joinAs(t, join); status == 0 {
				status, _ = h.sh(t, "-c", CleanUpCommands("ws-1")[0]+" "+h.root)
				require.NotZero(t, status, "the power has not failed")
			}
			require.NoError(t, os.Truncate(h.root+"/renames", 0))
			require.NoError(t, os.Rename(h.root+"/usr/local/bin/mv", h.root+"/renames"))
			h.cleanUp(t, "ws-1")
			require.NoError(t, os.Rename(h.root+"/renames", h.root+"/usr/local/bin/mv"))
			require.Equal(t, before, h.tree(t))
			require.Equal(t, identities, h.identities(t))
		})
	}
}

func TestFiles_KeepBothVersionsOfOwner(t *testing.T) {
	t.Parallel()
	h, join := newHostWithFiles(t, os.Getenv("PATH"))
	h.lend(t, join)
	h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "k0s", h.root)
	for _, file := range []string{"etc/pip.conf", "opt/k0s", "etc/new/a/secret"} {
		h.write(t, file, "edited")
	}
	require.NoError(t, os.Remove(h.root+"/etc/same"))
	h.cleanUp(t, "ws-1")
	for _, file := range []string{"etc/pip.conf", "opt/k0s"} {
		require.Equal(t, "of the owner", h.read(t, file))
		edited, _ := filepath.Glob(filepath.Join(h.root, file) + ".5spot-*")
		require.Len(t, edited, 1)
		require.Equal(t, "edited", h.read(t, strings.TrimPrefix(edited[0], h.root)))
	}
	require.Equal(t, "edited", h.read(t, "etc/new/a/secret"))
	require.Equal(t, clusters, h.read(t, "etc/same"))
}

func TestFiles_ComeBackAfterCleanUpOfUser(t *testing.T) {
	t.Parallel()
	h, join := newHostWithFiles(t, os.Getenv("PATH"))
	h.program(t, "curl", "")
	h.program(t, "sleep", "")
	before := h.tree(t)
	h.lend(t, join)
	h.callGuard(t, "before_k0s; observe")
	h.sh(t, "-c", `cd "$0"; rm -r opt/k0s var/lib/k0s `+unitPath, h.root)
	status, output := h.sh(t, h.root+"/var/lib/5spot-host/guard.sh", "watch", h.root)
	require.Zero(t, status, output)
	require.Equal(t, before, h.tree(t))
}

func TestJoin_RefusesFileThatItCannotKeep(t *testing.T) {
	t.Parallel()
	for _, obstacle := range []string{"etc/.same.5spot", "etc/new/b/secret/a directory"} {
		h, join := newHostWithFiles(t, os.Getenv("PATH"))
		h.touch(t, obstacle)
		before := h.tree(t)
		status, output := h.joinAs(t, join)
		require.Equal(t, StatusWriteFailed, status, output)
		require.Regexp(t, "/etc/(same|new/b/secret) cannot be written", output)
		require.Equal(t, before, h.tree(t))
	}
}

// The user's commands have written to the data directory, and then the download has failed.
func TestJoin_FollowsFailedJoin(t *testing.T) {
	t.Parallel()
	h, join := newHostWithFiles(t, os.Getenv("PATH"))
	h.touch(t, "var/lib/k0s/images/a.tar")
	before := h.tree(t)
	for range 2 {
		status, output := h.joinAs(t, join)
		require.Zero(t, status, output)
		h.touch(t, "var/lib/k0s/kubelet/seccomp/profile.json")
	}
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

func TestLoan_OfAnotherTeamIsKept(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{Cluster: "team-a/child"})
	h.callGuard(t, "before_k0s; observe")
	before := h.tree(t)
	for _, other := range []string{"team-b/child", "team-a/child-2"} {
		status, output := h.joinAs(t, Join{Cluster: other})
		require.Equal(t, StatusOtherK0s, status, output)
		h.cleanUp(t, other+"/ws-1")
		require.Equal(t, before, h.tree(t))
	}
	h.cleanUp(t, "team-a/child/ws-1")
	h.requireLent(t, false, "its own clean-up")

	h.lend(t, Join{}) // a record that names no cluster
	h.cleanUp(t, "team-b/child/ws-1")
	h.requireLent(t, false, "any clean-up for its name")
}
