package hostscripts

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

const (
	proxyCerts = "/etc/haproxy/certs"
	localUser  = 4711
	proxyUser  = 99
)

// mayRead reports whether the modes let a user, whose group has the same number, read a file from a
// directory on, as through a mount of that directory.
func (h host) mayRead(t *testing.T, user uint32, top, file string) bool {
	t.Helper()
	resolved, err := filepath.EvalSymlinks(h.root + file)
	require.NoError(t, err)
	needed := fs.FileMode(4)
	for path := strings.TrimPrefix(resolved, h.root); strings.HasPrefix(path, top); path = filepath.Dir(path) {
		mode, owner := h.stat(t, path)
		if owner[0] == user {
			mode >>= 6
		} else if owner[1] == user {
			mode >>= 3
		}
		if mode&needed == 0 {
			return false
		}
		needed = 1
	}
	return true
}

// run runs a script in the root directory of the host.
func (h host) run(t *testing.T, script string) {
	t.Helper()
	status, output := h.sh(t, "-ec", `cd "$0"; umask 022; `+script, h.root)
	require.Zero(t, status, output)
}

// backdate makes stat report that those of the paths which exist were created long ago. The time of
// birth cannot be set.
func (h *host) backdate(t *testing.T, paths ...string) {
	t.Helper()
	old := "none"
	for _, path := range paths {
		if h.has(path) {
			old += "|" + h.root + path
		}
	}
	h.program(t, "stat", `case $2 in %W*) case $3 in `+old+`) echo "1 1970-01-01 00:00:01.000000000"; exit ;; esac ;; esac
exec `+need(t, "stat")+` "$@"`)
}

// attempt uploads like k0smotron 2.1.1 for a control plane behind an ingress, and runs the join command.
// files are the paths of the user's files.
func (h host) attempt(t *testing.T, files ...string) (status int) {
	t.Helper()
	uploaded := []string{proxyCerts + "/ca.crt", proxyCerts + "/server.crt", proxyCerts + "/server.key"}
	join := Join{Machine: "ws-1", Token: "/etc/k0s.token", Uploaded: uploaded, Files: files, Modes: map[string]string{}}
	for i := range files {
		h.write(t, StagedPath(i), "content")
		join.Modes[StagedPath(i)] = "0644"
	}
	h.run(t, "echo token >etc/k0s.token; mkdir -p ."+proxyCerts+"; cd ."+proxyCerts+"; echo key | tee ca.crt server.crt >server.key")
	for _, file := range JoinFiles(join) {
		h.write(t, file.Path, file.Content)
	}
	status, _ = h.sh(t, h.root+directory+"/join.sh", h.root)
	return status
}

func TestProxyKey_IsReadableOnlyByProxy(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	for name, prepare := range map[string]string{
		"a host without haproxy":  ":",
		"the owner's haproxy":     "mkdir etc/haproxy",
		"the owner's directory":   "mkdir -p etc/haproxy/certs",
		"the owner's certificate": "mkdir -p etc/haproxy/certs; echo mine >etc/haproxy/certs/server.pem",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.run(t, prepare)
			h.backdate(t, "/etc/haproxy", proxyCerts)
			before := h.tree(t)
			for range 2 { // the second attempt cleans up after the first
				require.Zero(t, h.attempt(t))
				h.run(t, "cd ."+proxyCerts+"; cat server.key >server.pem; chmod 666 server.pem") // k0smotron's commands
				require.False(t, h.mayRead(t, localUser, "/etc/haproxy", proxyCerts+"/server.key"))
				require.False(t, h.mayRead(t, localUser, "/etc/haproxy", proxyCerts+"/server.pem"))
				require.True(t, h.mayRead(t, proxyUser, proxyCerts, proxyCerts+"/server.pem"))
			}
			for _, path := range []string{"etc/haproxy", "etc/haproxy/certs"} {
				if _, isOwners := before[path]; isOwners {
					mode, owner := h.stat(t, "/"+path)
					require.EqualValues(t, 0o755, mode, path)
					require.Zero(t, owner, path)
				}
			}
			h.cleanUp(t, "ws-1")
			require.Equal(t, before, h.tree(t))
		})
	}
}

func TestProxyKey_IsNotOpenedByAFileBesideIt(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	for _, prepare := range []string{":", "mkdir etc/haproxy"} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.run(t, prepare)
		h.backdate(t, "/etc/haproxy")
		before := h.tree(t)
		require.Zero(t, h.attempt(t, proxyCerts+"/company.crt"))
		h.run(t, "cd ."+proxyCerts+"; cat server.key >server.pem; chmod 666 server.pem")
		require.False(t, h.mayRead(t, localUser, "/etc/haproxy", proxyCerts+"/server.pem"), prepare)
		require.True(t, h.mayRead(t, proxyUser, proxyCerts, proxyCerts+"/company.crt"), prepare)
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t), prepare)
	}
}

func TestProxyKey_IsClosedAfterRefusal(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.run(t, "mkdir -p etc/5spot ."+proxyCerts+"; touch etc/5spot/keep ."+proxyCerts+"/server.key")
	h.backdate(t, proxyCerts+"/server.key")
	require.Equal(t, StatusKept, h.attempt(t))
	mode, _ := h.stat(t, proxyCerts+"/server.key")
	require.EqualValues(t, 0o600, mode)
}

func TestProxyKey_IsClosedBesideACertificateThatIsALink(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.run(t, "mkdir -p ."+proxyCerts+"; cd ."+proxyCerts+"; ln -s ../ca.pem ca.crt; touch -h -t 200001010000 ca.crt")
	require.Zero(t, h.attempt(t))
	mode, _ := h.stat(t, proxyCerts+"/server.key")
	require.EqualValues(t, 0o600, mode)
}

func TestProxyKey_OfOwnerIsNotChanged(t *testing.T) {
	t.Parallel()
	// Each script runs after the upload of the token.
	for name, script := range map[string]string{
		"older than the join":     "touch -t 200001010000 *",
		"renewed during the join": "touch -t 200001010000 ca.crt; touch server.crt server.key",
		"the only file":           "rm ca.crt server.crt; touch server.key",
		"the clock was set back":  "touch -t 209901010000 *",
		"the token is gone":       "rm ../../k0s.token",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.run(t, "echo token >etc/k0s.token; mkdir -p ."+proxyCerts+"; cd ."+proxyCerts+
				"; echo mine | tee ca.crt server.crt server.key >server.pem; "+script)
			for _, file := range JoinFiles(Join{Machine: "ws-1", Token: "/etc/k0s.token"}) {
				h.write(t, file.Path, file.Content)
			}
			status, output := h.sh(t, h.root+directory+"/join.sh", h.root)
			require.Zero(t, status, output)
			mode, _ := h.stat(t, proxyCerts+"/server.key")
			require.EqualValues(t, 0o644, mode)
			require.Equal(t, "mine\n", h.read(t, proxyCerts+"/server.pem"))
		})
	}
}

func TestFiles_GetTheirModeAndOwnerFromTheData(t *testing.T) {
	t.Parallel()
	proctest.NeedRoot(t)
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.run(t, "chmod 755 opt; echo old >opt/replaced; chown 4712:4712 opt/replaced; mkdir run/5spot-join")
		before := h.tree(t)
		delete(before, "run/5spot-join")
		h.lend(t, Join{
			Files:  []string{"/opt/public", "/opt/new/owned", "/opt/replaced"},
			Modes:  map[string]string{StagedPath(0): "0644", StagedPath(1): "0400", StagedPath(2): "0640"},
			Owners: map[string]string{StagedPath(1): "4711", StagedPath(2): "4711:4713"},
		})
		for path, want := range map[string][3]uint32{"public": {0o644, 0, 0}, "new/owned": {0o400, 4711, 0}, "replaced": {0o640, 4711, 4713}} {
			mode, owner := h.stat(t, "/opt/"+path)
			require.Equal(t, want, [3]uint32{uint32(mode), owner[0], owner[1]}, path)
		}
		require.True(t, h.mayRead(t, localUser, "/opt", "/opt/new/owned"))
		require.False(t, h.mayRead(t, localUser, directory, StagedPath(0)))
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	})
}

func TestFiles_UnknownOwnerIsRefused(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		before := h.tree(t)
		status, output := h.joinAs(t, Join{Files: []string{"/opt/a"}, Owners: map[string]string{StagedPath(0): "no-such-user"}})
		require.Equal(t, StatusWriteFailed, status, output)
		require.Contains(t, output, "for the owner no-such-user")
		require.Equal(t, before, h.tree(t))
	})
}
