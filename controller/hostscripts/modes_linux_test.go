package hostscripts

import (
	"encoding/hex"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// stage uploads one of the user's files with the mode of its entry.
func (h host) stage(t *testing.T, join *Join, path string, mode fs.FileMode) {
	t.Helper()
	h.write(t, StagedPath(len(join.Files)), clusters)
	require.NoError(t, os.Chmod(h.root+StagedPath(len(join.Files)), mode))
	join.Files = append(join.Files, path)
}

func (h host) stat(t *testing.T, path string) (mode fs.FileMode, owner [2]uint32) {
	t.Helper()
	info, err := os.Lstat(h.root + path)
	require.NoError(t, err)
	system := info.Sys().(*syscall.Stat_t)
	return info.Mode().Perm(), [2]uint32{system.Uid, system.Gid}
}

func TestFiles_KeepOwnerAndGrantOnlyWhatBothModesAllow(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newWorkstation(t, path), Join{Program: "/opt/k0s", Overwritten: "/opt/k0s"}
		files := map[string]struct{ old, entry, want fs.FileMode }{
			"/etc/private": {0o600, 0o644, 0o600}, "/etc/secret": {0o664, 0o640, 0o640}, "/etc/fixed": {0o444, 0o666, 0o444},
			"/etc/script": {0o644, 0o755, 0o755}, "/etc/text": {0o755, 0o644, 0o644},
		}
		for path, modes := range files {
			h.write(t, path, "of the owner")
			require.NoError(t, os.Chown(h.root+path, 4711, 4712))
			require.NoError(t, os.Chmod(h.root+path, modes.old))
			h.stage(t, &join, path, modes.entry)
		}
		require.NoError(t, os.Symlink("private", h.root+"/etc/link"))
		h.stage(t, &join, "/etc/link", 0o644)
		require.NoError(t, os.Link(h.root+"/etc/script", h.root+"/opt/k0s"))
		h.lend(t, join)
		for path, modes := range files {
			mode, owner := h.stat(t, path)
			require.Equal(t, modes.want, mode, path)
			require.Equal(t, [2]uint32{4711, 4712}, owner, path)
		}
		for _, path := range []string{"/etc/link", "/opt/k0s"} {
			mode, owner := h.stat(t, path)
			require.EqualValues(t, 0o644, mode, path)
			require.Zero(t, owner, path)
		}
	})
}

func TestFiles_NewDirectoryIsOpenToTheirReaders(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newWorkstation(t, path), Join{}
		require.NoError(t, os.Chmod(h.root+"/opt", 0o700))
		h.stage(t, &join, "/opt/private/a", 0o600)
		h.stage(t, &join, "/opt/group/a", 0o660)
		h.stage(t, &join, "/opt/mixed/a", 0o600)
		h.stage(t, &join, "/opt/mixed/public/a", 0o666)
		h.lend(t, join)
		for path, want := range map[string]fs.FileMode{"": 0o700, "private": 0o700, "group": 0o750, "mixed": 0o755, "mixed/public": 0o755} {
			mode, _ := h.stat(t, "/opt/"+path)
			require.Equal(t, want, mode, path)
		}
	})
}

func TestJoin_DoesNotDependOnUmask(t *testing.T) {
	t.Parallel()
	modes := func(umask string) map[string]fs.FileMode {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.program(t, "sh", `cd "$OLDPWD"; umask `+umask+`; exec /bin/sh "$@"`)
		h.lend(t, Join{Idle: true, HasOwner: true, Files: []string{"/etc/new/a/b"}, Program: "/opt/k0s", Download: "https://files.test/k0s"})
		status, output := h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "download", h.root)
		require.Zero(t, status, output)
		h.sh(t, "-c", `echo downloaded >"$0/opt/k0s"`, h.root)
		found := map[string]fs.FileMode{}
		for path := range h.tree(t) {
			found[path], _ = h.stat(t, "/"+path)
		}
		return found
	}
	require.Equal(t, modes("077"), modes("0"))
}

func TestIsolation_ShowsOnlyFilesOfUserInHiddenDirectories(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.touch(t, "var/roothome/.profile", "home/ada/.profile")
		require.NoError(t, os.Symlink("var/roothome", h.root+"/root"))
		h.lend(t, Join{Isolation: "Files", Directories: []string{"/home/k0s"}, Files: []string{
			"/root/.docker/new/config.json", `/home/ada/a "b" %h\`, "/home/ada/\rUser=ada", "/home/k0s/kubelet/config.json", "/etc/pip.conf",
		}})
		var shown []string
		for line := range strings.Lines(h.read(t, "etc/systemd/system/k0sworker.service.d/10-5spot-mounts.conf")) {
			if path, found := strings.CutPrefix(line, "BindReadOnlyPaths="); found {
				shown = append(shown, strings.TrimSpace(path))
			}
		}
		bind := func(path string) string { return `"-` + h.root + shownCopies + path + `":"` + path + `"` }
		require.Equal(t, []string{bind("/root/.docker/new/config.json"), bind(`/home/ada/a \"b\" %%h\\`)}, shown)
	})
}

const shownCopies = "/var/lib/5spot-host/private/shown"

func TestIsolation_ShowsHiddenFileAsItWasAtTheFirstStart(t *testing.T) {
	t.Parallel()
	const login, deleted = "/root/.docker/config.json", "/root/.npmrc"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.touch(t, "root/.profile")
	h.lend(t, Join{Isolation: "Files", Files: []string{login, deleted}})
	h.write(t, login, "edited by a command of the user")
	require.NoError(t, os.Remove(h.root+deleted))
	for range 2 {
		status, output := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", "once", h.root)
		require.Zero(t, status, output)
		require.Equal(t, "edited by a command of the user", h.read(t, shownCopies+login))
		require.False(t, h.has(shownCopies+deleted))
		h.write(t, login, "the owner's login")
		h.write(t, deleted, "the owner's token")
	}
}

// Without such an entry, the file would be the owner's login.
func TestFiles_RegistryLoginOfRootIsUsedOnlyIfDelivered(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]bool{"/root/.docker/config.json": true, "/root/.npmrc": false} {
		h := newWorkstation(t, os.Getenv("PATH"))
		before := h.tree(t)
		h.lend(t, Join{Files: []string{file}})
		status, _ := h.sh(t, "-c", `grep -rx Environment=HOME=/root "$0/etc/systemd/system/k0sworker.service.d"`, h.root)
		require.Equal(t, want, status == 0, file)
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	}
}

func TestFiles_RespectGroupOfDirectoryAndACL(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	h, join := newWorkstation(t, os.Getenv("PATH")), Join{}
	require.NoError(t, os.Chown(h.root+"/opt", 0, 4711))
	require.NoError(t, os.Chmod(h.root+"/opt", 0o750|os.ModeSetgid))
	h.stage(t, &join, "/opt/new", 0o640)
	// A version, and the entries user::rw-, user:4711:r--, group::---, mask::r-- and other::---.
	acl, err := hex.DecodeString("02000000" + "01000600ffffffff" + "0200040067120000" + "04000000ffffffff" + "10000400ffffffff" + "20000000ffffffff")
	require.NoError(t, err)
	if err := unix.Setxattr(h.root+"/opt/a", "system.posix_acl_access", acl, 0); err != nil {
		lack(t, "ACLs", err)
	}
	h.stage(t, &join, "/opt/a", 0o644)
	h.lend(t, join)
	_, owner := h.stat(t, "/opt/new")
	require.Equal(t, [2]uint32{0, 4711}, owner)
	mode, _ := h.stat(t, "/opt/a")
	require.EqualValues(t, 0o600, mode)
}
