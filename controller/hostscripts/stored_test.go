package hostscripts

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/test/framework/stored"
)

// restoreStored adds the files that a release has left on a lent host.
func (h host) restoreStored(t *testing.T, fixture string) {
	t.Helper()
	var files map[string]struct{ Type, Content, Script string }
	require.NoError(t, yaml.UnmarshalStrict(stored.Read(t, fixture), &files))
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, path := files[name], filepath.Join(h.root, name)
		content := strings.ReplaceAll(file.Content, "@ROOT@", h.root)
		switch {
		case file.Type == "directory":
			require.NoError(t, os.MkdirAll(path, 0o750))
		case file.Type == "pipe":
			require.NoError(t, syscall.Mkfifo(path, 0o600))
		case file.Type == "link":
			require.NoError(t, os.Symlink(content, path))
		case file.Script != "":
			h.write(t, name, string(stored.Read(t, file.Script)))
		default:
			h.write(t, name, content)
		}
	}
}

// A clean-up runs the current clean.sh with the record of the release that the host joined with.
func TestStoredHost_IsLeftAsFound(t *testing.T) {
	long(t)
	t.Parallel()
	stored.Each(t, "*/host.yaml", func(t *testing.T, fixture string) {
		t.Parallel()
		for name, joinsAgain := range map[string]bool{"clean-up after an upgrade": false, "join after an upgrade": true} {
			h := newWorkstation(t, os.Getenv("PATH"))
			h.touch(t, "run/netns/cni-podman", "etc/cni/net.d/10-calico.conflist")
			h.write(t, "proc/sys/kernel/panic", "0\n")
			h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
			before := h.tree(t)
			h.restoreStored(t, fixture)
			record := h.read(t, "var/lib/5spot-host/data")
			if !strings.Contains(record, "\nmounts private\n") {
				// Without a mount namespace, the network plugin leaves its files on the host.
				h.touch(t, "run/netns/cni-pod", "var/lib/cni/results/net-"+sandboxID+"-eth0", "opt/cni/bin/bridge", "var/lib/k0s/containerd/1/fs/bridge")
			}
			h.runPods(t)
			if strings.Contains(record, "\nnetwork own\n") {
				h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n") // it changes only in the cluster's namespace
			}
			if joinsAgain {
				h.lend(t, Join{Idle: true})
			}
			h.cleanUp(t, "ws-1")
			require.Equal(t, before, h.tree(t), name)
		}
	})
}
