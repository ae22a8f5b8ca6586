package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanUp_CompletesWithDamagedK0s(t *testing.T) {
	long(t)
	t.Parallel()
	for name, damage := range map[string]string{
		"k0s is empty":                ": >opt/k0s",
		"k0s is deleted":              "rm opt/k0s",
		"k0s is not executable":       "chmod a-x opt/k0s",
		"k0s is killed and deleted":   "rm opt/k0s; mkdir run/k0s; touch run/k0s/status.sock",
		"k0s is cut short":            `printf '#!/bin/sh\nkill -SEGV $$\n' >opt/k0s`,
		"the unit is empty":           ": >" + unitPath,
		"only its copy has the unit":  "cp " + unitPath + " var/lib/5spot-host/unit; : >" + unitPath,
		"the unit and copy are empty": ": >var/lib/5spot-host/unit; : >" + unitPath,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.write(t, "var/lib/k0s/images/site.tar", "of the owner")
			before := h.tree(t)
			join := Join{Created: []string{"/opt/k0s"}, Directories: []string{"/var/lib/k0s"}}
			h.lend(t, join)
			status, output := h.sh(t, "-ec", `cd "$0"; cp usr/local/bin/k0s opt; sed -i s,usr/local/bin,opt, `+unitPath+"; "+damage, h.root)
			require.Zero(t, status, output)
			h.cleanUp(t, "ws-1")
			require.Equal(t, before, h.tree(t))
			h.lend(t, join)
		})
	}
}

func TestCleanUp_WithDamagedK0sKeepsVolumesAndRunningK0s(t *testing.T) {
	t.Parallel()
	for obstacle, line := range map[string]string{
		"proc/mounts":   "/dev/sdb ROOT/var/lib/k0s/kubelet/volume ext4 rw 0 0\n",
		"proc/net/unix": "0: 00000002 00000000 00010000 0001 01 4711 /run/k0s/status.sock\n",
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{Directories: []string{"/var/lib/k0s"}})
		h.touch(t, "usr/local/bin/k0s", "var/lib/k0s/kubelet/volume/data")
		h.write(t, obstacle, strings.Replace(line, "ROOT", h.root, 1))
		h.cleanUp(t, "ws-1")
		require.True(t, h.has("var/lib/k0s/kubelet/volume/data"), obstacle)
		h.requireLent(t, true, obstacle)
	}
}

func TestCleanUp_WithoutRecordDeletesNothingOfK0s(t *testing.T) {
	t.Parallel()
	for name, unit := range map[string]string{
		"k0s is deleted":    "ExecStart=/nonexistent/k0s --labels=k0smotron.io/machine-name=ws-1\n",
		"the unit is empty": "",
	} {
		h := newLentHost(t, os.Getenv("PATH"))
		h.write(t, unitPath, unit)
		h.touch(t, "var/lib/k0s/kubelet.conf", "run/a")
		before := h.tree(t)
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t), name)
	}
}

// With a k0s of its own, the host would lose its image bundles to another reset.
func TestCleanUp_IgnoresHalfDeletedRecord(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, "var/lib/k0s/images/site.tar", "of the owner")
	before := h.tree(t)
	for _, joins := range []bool{false, true} {
		h.write(t, "var/lib/5spot-host/unit", "ExecStart="+h.root+"/usr/local/bin/k0s --labels=k0smotron.io/machine-name=ws-1\n")
		if joins {
			h.lend(t, Join{Directories: []string{"/var/lib/k0s"}})
		}
		h.cleanUp(t, "ws-1")
		require.Equal(t, before, h.tree(t))
	}
}

func TestCleanUp_DisablesAgentWhoseProgramIsDeleted(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.touch(t, "var/lib/5spot-reclaim-agent/installed.json")
	h.cleanUp(t, "ws-1")
	require.Contains(t, h.read(t, "calls"), "systemctl disable --now 5spot-reclaim-agent\n")
}

func TestCleanUp_LeavesNothingOfFailedDownload(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	before := h.tree(t)
	status, output := h.joinAs(t, Join{Program: "/opt/k0s", Download: "https://files.test/k0s"})
	require.Zero(t, status, output)
	h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "download", h.root)
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

// A snapshot of /etc from during a loan has the unit of k0s, but neither k0s nor the record.
func TestJoin_FollowsRollbackOfEtc(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, "var/lib/k0s/images/site.tar", "of the owner")
	before := h.tree(t)
	h.write(t, unitPath, "ExecStart=/nonexistent/k0s --labels=k0smotron.io/machine-name=ws-1\n")
	h.lend(t, Join{Directories: []string{"/var/lib/k0s"}})
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

func TestCleanUp_KeepsBackupUntilRestoredFileIsOnTheDisk(t *testing.T) {
	t.Parallel()
	for name, failing := range map[string]string{"its content": "*.5spot-new", "its name": "*/net.d/"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const file = "etc/cni/net.d/10-calico.conflist"
			h := newWorkstation(t, os.Getenv("PATH"))
			h.write(t, file, "of the owner")
			h.program(t, "sync", "")
			before := h.tree(t)
			h.lend(t, Join{})
			h.program(t, "sync", `case $1 in `+failing+`) exit 1 ;; esac`)
			h.cleanUp(t, "ws-1")
			require.Equal(t, "of the owner", h.read(t, "var/lib/5spot-host/kept/"+file))

			status, output := h.joinAs(t, Join{Cluster: "team-b/child"})
			require.Equal(t, StatusWriteFailed, status, output)
			h.program(t, "sync", "")
			h.cleanUp(t, "ws-1")
			require.Equal(t, before, h.tree(t))
		})
	}
}

func TestJoin_ReportsPendingRestoreOfAnotherMachine(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, "var/lib/5spot-host/data", "machine ws-2\n")
	h.write(t, "var/lib/5spot-host/unrestored", "old 1-1 /home/ada/.npmrc\n")
	status, output := h.joinAs(t, Join{})
	require.Equal(t, StatusWriteFailed, status, output)
	require.Contains(t, output, "/home/ada/.npmrc is not yet restored")
}
