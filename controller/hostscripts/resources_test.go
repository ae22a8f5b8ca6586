package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoin_RefusesDiskOnWhichKubeletTakesNoPod(t *testing.T) {
	t.Parallel()
	const size = "104857600 1 " // 100 GiB
	const roomy, tight, full = size + "17825792", size + "16252928", size + "10485760"
	for name, test := range map[string]struct {
		join                  Join
		data, kubelet, inodes string
		refused               string
	}{
		"room":                  {Join{}, roomy, tight, "100 1 6", ""},
		"no room for k0s":       {Join{}, tight, roomy, "100 1 6", "/var/lib/k0s"},
		"disk of the kubelet":   {Join{}, roomy, full, "100 1 6", "/srv/kubelet"},
		"inodes":                {Join{}, roomy, roomy, "100 1 4", "/var/lib/k0s"},
		"Btrfs":                 {Join{}, roomy, roomy, "0 0 0", ""},
		"images elsewhere":      {Join{ExternalRuntime: true}, tight, tight, "100 1 6", ""},
		"thresholds of a flag":  {Join{OwnDiskThresholds: true}, full, full, "100 1 4", ""},
		"default profile":       {Join{SkippedChecks: []string{CheckDisk}}, full, full, "100 1 4", ""},
		"df without any answer": {Join{}, "", "", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHost(t, os.Getenv("PATH"))
			h.touch(t, "var/lib/a", "srv/a")
			h.program(t, "df", `echo Filesystem; case $1$2 in -Pi*) echo sda `+test.inodes+` ;; */var/lib/) echo sda `+test.data+
				` ;; */srv/) echo sdb `+test.kubelet+` ;; esac`)
			test.join.Directories = []string{"/var/lib/k0s", "/srv/kubelet"}
			status, output := h.joinAs(t, test.join)
			if test.refused == "" {
				require.Zero(t, status, output)
				return
			}
			require.Equal(t, StatusDiskFull, status, output)
			require.Contains(t, output, "the disk of "+test.refused+" is too full")
		})
	}
}

func TestJoin_DefaultReserveCoversWhatTheGuardCounts(t *testing.T) {
	t.Parallel()
	desk := memory{total: 16 * gib, owner: 5 * gib, ownerShared: gib, ownerFiles: 300}
	const normal, idle = 7 * gib, 7*gib + 300 + 640 // what is in use, and a sixteenth
	require.Equal(t, normal, desk.defaultReserve(t, usualLayout(), Join{}))
	for _, l := range []layout{usualLayout(), {slice: "5spot.slice", v1: true}, {slice: "5spot.slice", bareRoot: true}} {
		require.Equal(t, idle, desk.defaultReserve(t, l, Join{Idle: true}), l)
	}
	for name, change := range map[string]func(m *memory){
		"the cache of ZFS":      func(m *memory) { m.zfs = 8 * gib },
		"the cache of a GPU":    func(m *memory) { m.gpu = 8 * gib },
		"a guest of VirtualBox": func(m *memory) { m.owner, m.guest = gib, 4*gib },
	} {
		require.Equal(t, idle, desk.with(change).defaultReserve(t, usualLayout(), Join{Idle: true}), name)
	}
}

// k0smotron retries at once if the text changes, so it has no size of the moment.
func TestJoin_NamesWhatLeavesPodsNoMemory(t *testing.T) {
	t.Parallel()
	const (
		prefix   = "This machine does not join its cluster: "
		mapped   = "mapped files leave pods less than 256Mi of memory; close the programs that map large files, such as a torrent client"
		programs = "running programs leave pods less than 256Mi of memory; close some"
	)
	for name, test := range map[string]struct {
		state memory
		idle  bool
		want  string
	}{
		"mapped files":             {memory{total: 32 * gib, owner: 4 * gib, ownerFiles: 27 * gib}, true, mapped},
		"programs":                 {memory{total: 32 * gib, owner: 30 * gib, ownerFiles: gib}, true, programs},
		"programs without a guard": {memory{total: 32 * gib, owner: 30 * gib, ownerFiles: gib}, false, programs + ", or set spec.memoryReserve"},
	} {
		status, output := test.state.onNewHost(t, usualLayout()).joinAs(t, Join{Idle: test.idle})
		require.Equal(t, StatusMemoryInUse, status, name)
		require.Equal(t, prefix+test.want+"\n", output, name)
	}
}

func TestJoin_LeavesProcessIDsToOwner(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{Idle: true})
	for _, slice := range []string{"kubepods.slice", "kubepods.slice.slice"} { // one for each cgroup driver
		require.Contains(t, h.read(t, "etc/systemd/system/"+slice), "\nTasksMax=25%\n")
	}
}
