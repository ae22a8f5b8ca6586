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

// storedCluster is the cluster to which the stored hosts are lent.
const storedCluster = "team-a/lab"

// newHostBeforeLoan returns the workstation that the release of a fixture has lent.
func newHostBeforeLoan(t *testing.T, fixture string) *host {
	t.Helper()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.touch(t, "run/netns/cni-podman", "etc/cni/net.d/10-calico.conflist")
	h.write(t, "etc/pip.conf", "of the owner\n")
	h.write(t, "proc/sys/kernel/panic", "0\n")
	h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "0\n")
	release, _, _ := strings.Cut(fixture, "/")
	if slices.Contains([]string{"2.0.2", "2.0.3", "2.0.4", "2.0.5"}, release) {
		h.touch(t, "root/.profile")
		h.write(t, "etc/resolv.conf", "nameserver 192.0.2.53\n")
		require.NoError(t, os.Mkdir(filepath.Join(h.root, "var/lib/k0s"), 0o711))
		h.logged(t, "btrfs", `case $2 in show) [ -d "$3" ] ;; create) mkdir "$3" ;; esac`)
	}
	if release == "2.0.5" {
		h.touch(t, "sys/class/net/docker0/bridge/stp_state")
	}
	return h
}

// restoreStored adds the files that a release has left on a lent host.
func (h host) restoreStored(t *testing.T, fixture string) {
	t.Helper()
	var files map[string]struct{ Type, Content, Script string }
	require.NoError(t, yaml.UnmarshalStrict(stored.Read(t, fixture), &files))
	_, disk := h.sh(t, "-c", `df -P "$0" | sed -n "2s/^[^%]*% *//p"`, h.root)
	placeholders := strings.NewReplacer("@ROOT@", h.root, "@DISK@", strings.TrimSpace(disk))
	for _, name := range slices.Sorted(maps.Keys(files)) {
		file, path := files[name], filepath.Join(h.root, name)
		content := placeholders.Replace(file.Content)
		switch {
		case file.Type == "directory":
			require.NoError(t, os.MkdirAll(path, 0o750))
		case file.Type == "pipe":
			require.NoError(t, syscall.Mkfifo(path, 0o600))
		case file.Type == "link":
			require.NoError(t, os.Symlink(content, path))
		case file.Type == "original": // the join has renamed this file of the host, and put a copy in its place
			original := filepath.Join(h.root, content)
			require.NoError(t, os.Rename(original, path))
			status, output := h.sh(t, "-c", `cp -p "$0" "$1"`, path, original)
			require.Zero(t, status, output)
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
			h := newHostBeforeLoan(t, fixture)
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
				h.lend(t, Join{Idle: true, Cluster: storedCluster, Directories: []string{"/var/lib/k0s"}})
			}
			h.cleanUp(t, storedCluster+"/ws-1")
			require.Equal(t, before, h.tree(t), name)
		}
	})
}

func TestStoredHost_IsOnlyCleanedForItsOwnCluster(t *testing.T) {
	t.Parallel()
	stored.Each(t, "2.*/host.yaml", func(t *testing.T, fixture string) {
		h := newHostBeforeLoan(t, fixture)
		h.logged(t, "nft", "")
		h.restoreStored(t, fixture)
		lent := h.tree(t)
		h.cleanUp(t, "team-b/lab/ws-1")
		require.Equal(t, lent, h.tree(t))

		h.cleanUp(t, storedCluster+"/ws-1")
		h.requireLent(t, false, "its own clean-up")
		require.Contains(t, h.read(t, "calls"), "nft delete table inet fivespot\n")
	})
}

// The release's own clean-up has removed k0s, but could not restore the files of the loan.
func TestStoredHost_PendingRestoreIsCompleted(t *testing.T) {
	t.Parallel()
	stored.Each(t, "*/host-unrestored.yaml", func(t *testing.T, fixture string) {
		for name, joinsAgain := range map[string]bool{"clean-up after an upgrade": false, "join after an upgrade": true} {
			h := newHostBeforeLoan(t, fixture)
			h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", "1\n") // the owner has turned it on since
			before := h.tree(t)
			h.restoreStored(t, fixture)
			if joinsAgain {
				h.lend(t, Join{Cluster: storedCluster})
			}
			h.cleanUp(t, storedCluster+"/ws-1")
			require.Equal(t, before, h.tree(t), name)
		}
	})
}

// The stored files.sh has to tell the current clean.sh that a file is not restored.
func TestStoredHost_WaitsForTheDiskOfAFile(t *testing.T) {
	t.Parallel()
	const login, disks, unrestored = "etc/registry/auth.json", "var/lib/5spot-host/disks", "var/lib/5spot-host/unrestored"
	stored.Each(t, "2.0.[1-5]/host.yaml", func(t *testing.T, fixture string) {
		h := newHostBeforeLoan(t, fixture)
		before := h.tree(t)
		h.restoreStored(t, fixture)
		content, mounted := h.read(t, login), h.read(t, disks)
		require.NoError(t, os.Remove(filepath.Join(h.root, login)))
		h.write(t, disks, "/etc/registry /"+login+"\n")
		h.cleanUp(t, storedCluster+"/ws-1")
		require.False(t, h.has(unitPath), "the rest does not wait")
		require.Contains(t, h.read(t, unrestored), login)

		h.write(t, login, content)
		h.write(t, disks, mounted)
		h.cleanUp(t, storedCluster+"/ws-1")
		require.Equal(t, before, h.tree(t))
	})
}

func TestStoredHost_GetsTheOwnersSubvolumeBack(t *testing.T) {
	t.Parallel()
	stored.Each(t, "2.0.[2-5]/host.yaml", func(t *testing.T, fixture string) {
		h := newHostBeforeLoan(t, fixture)
		h.restoreStored(t, fixture)
		h.cleanUp(t, storedCluster+"/ws-1")
		require.Contains(t, h.read(t, "calls"), "btrfs subvolume create "+h.root+"/var/lib/k0s\n")
		info, err := os.Stat(filepath.Join(h.root, "var/lib/k0s"))
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o711), info.Mode().Perm())
	})
}
