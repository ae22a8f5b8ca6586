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

func TestJoin_CountsCacheOfZFSAsAvailable(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	h.write(t, "proc/meminfo", "MemTotal: 67108864 kB\nMemAvailable: 16777216 kB\n")
	h.write(t, "proc/spl/kstat/zfs/arcstats", "name type data\nc_min 4 2147483648\nsize 4 34359738368\n")
	status, output := h.joinAs(t, Join{})
	require.Zero(t, status, output)
	require.Equal(t, "22528Mi", h.expand(t, ReservedMemory), "48 GiB in use, less 30 of the cache, plus a sixteenth")
}

// Otherwise the guard would find a sleeping owner over his reserve, and pods alone could end the loan.
func TestJoin_DefaultReserveCoversManyMappedFiles(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		mapped, want string
		idle         bool
	}{
		"few":             {"2097152", "7168Mi", true},
		"many":            {"3145728", "9216Mi", true},
		"normal priority": {"3145728", "7168Mi", false},
	} {
		h := newHost(t, os.Getenv("PATH"))
		h.write(t, "proc/meminfo", "MemTotal: 16777216 kB\nMemAvailable: 10485760 kB\nMapped: "+test.mapped+" kB\nShmem: 1048576 kB\n")
		status, output := h.joinAs(t, Join{Idle: test.idle})
		require.Zero(t, status, output)
		require.Equal(t, test.want, h.expand(t, ReservedMemory), name)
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
