package hostscripts

import (
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// give lets the user 4711 and the group 4712 own paths of the host.
func (h host) give(t *testing.T, mode fs.FileMode, paths ...string) {
	t.Helper()
	for _, path := range paths {
		require.NoError(t, os.Chown(h.root+path, 4711, 4712))
		require.NoError(t, os.Chmod(h.root+path, mode))
	}
}

func TestFiles_BelongToRootWhereEveryoneMayCreateThem(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newWorkstation(t, path), Join{Secrets: []string{"/tmp/key", "/tmp/his/key"}}
		h.touch(t, "tmp/setup.sh", "tmp/key", "tmp/his/key")
		require.NoError(t, os.Chmod(h.root+"/tmp", 0o777|os.ModeSticky))
		require.NoError(t, os.Symlink("../tmp", h.root+"/var/link"))
		h.give(t, 0o777, "/tmp/setup.sh", "/tmp/key", "/tmp/his/key")
		h.give(t, 0o755, "/tmp/his")
		h.stage(t, &join, "/var/link/setup.sh", 0o700)
		for _, file := range []string{"/tmp/key", "/tmp/his/key", "/tmp/his/new/a"} {
			h.stage(t, &join, file, 0o644)
		}
		h.lend(t, join)
		for file, want := range map[string]fs.FileMode{"/tmp/setup.sh": 0o700, "/tmp/key": 0o600, "/tmp/his/key": 0o600, "/tmp/his/new": 0o755} {
			mode, owner := h.stat(t, file)
			require.Equal(t, want, mode, file)
			require.Zero(t, owner, file)
		}
	})
}

func TestFiles_SecretWithoutPermissionsIsPrivateOnlyIfNew(t *testing.T) {
	t.Parallel()
	h, join := newWorkstation(t, os.Getenv("PATH")), Join{Secrets: []string{"/etc/registry/auth.json", "/etc/pip.conf"}}
	h.touch(t, "etc/pip.conf")
	require.NoError(t, os.Chmod(h.root+"/etc/pip.conf", 0o664))
	for _, file := range []string{"/etc/motd", "/etc/registry/auth.json", "/etc/pip.conf"} {
		h.stage(t, &join, file, 0o644)
	}
	h.lend(t, join)
	for file, want := range map[string]fs.FileMode{"/etc/motd": 0o644, "/etc/registry": 0o700, "/etc/registry/auth.json": 0o600, "/etc/pip.conf": 0o644} {
		mode, _ := h.stat(t, file)
		require.Equal(t, want, mode, file)
	}
}

func TestFiles_NewDirectoriesInAHomeBelongToItsOwner(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	onEachShell(t, func(t *testing.T, path string) {
		h, join := newWorkstation(t, path), Join{}
		h.touch(t, "home/ada/.profile")
		h.give(t, 0o700, "/home/ada")
		before := h.tree(t)
		h.stage(t, &join, "/home/ada/.config/my tool/login", 0o600)
		h.lend(t, join)
		for _, directory := range []string{"/home/ada/.config", "/home/ada/.config/my tool"} {
			_, owner := h.stat(t, directory)
			require.Equal(t, [2]uint32{4711, 4712}, owner, directory)
		}
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	})
}

func TestFiles_WithAnACLKeepTheRightsOfTheirGroup(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		acl     string
		getfacl bool
		want    fs.FileMode
	}{
		"all read":                    {"g::rw,o::r", true, 0o644},
		"the group reads":             {"g::r,o::-", true, 0o640},
		"the group is excluded":       {"g::-,o::r", true, 0o604},
		"all read, without getfacl":   {"g::rw,o::r", false, 0o644},
		"none reads, without getfacl": {"g::-,o::-", false, 0o600},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, join := newWorkstation(t, os.Getenv("PATH")), Join{}
			run(t, need(t, "setfacl"), "-m", "u:4713:rw,"+test.acl, h.root+"/opt/a")
			if !test.getfacl {
				h.program(t, "getfacl", "exit 127")
			}
			h.stage(t, &join, "/opt/a", 0o644)
			h.lend(t, join)
			mode, _ := h.stat(t, "/opt/a")
			require.Equal(t, test.want, mode)
		})
	}
}
