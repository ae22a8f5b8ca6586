package hostscripts

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// busy is a host with the default reserve, an idle owner, and pods that fill their share.
func busy() memory {
	return memory{total: 32 * gib, reserve: 8 * gib, owner: 5 * gib, ownerFiles: gib, pods: 24 * gib, k0s: 200}
}

// needed is the same host after the owner has used up his reserve.
func needed() memory { return busy().with(func(m *memory) { m.owner = 7950 }) }

func (m memory) with(change func(m *memory)) memory {
	change(&m)
	return m
}

// growing returns a state for each size of the owner's programs.
func (m memory) growing(sizes ...int) (states []memory) {
	for _, m.owner = range sizes {
		states = append(states, m)
	}
	return states
}

// waiting returns 20 states, between which a cgroup waits for so many seconds and hits its limit.
func (m memory) waiting(group string, percent, seconds, hits int) (states []memory) {
	m.waiter, m.waitPercent = group, percent
	for range 20 {
		m.waited, m.limitHits = m.waited+seconds, m.limitHits+hits
		states = append(states, m)
	}
	return states
}

type memoryCase struct {
	states []memory
	endsAt int
}

func runMemoryCases(t *testing.T, cases map[string]memoryCase) {
	t.Helper()
	for name, test := range cases {
		require.Equal(t, test.endsAt, endsAt(t, os.Getenv("PATH"), usualLayout(), test.states...), name)
	}
}

// busyBut returns two equal states, so that nothing grows.
func busyBut(change func(m *memory)) []memory {
	return []memory{busy().with(change), busy().with(change)}
}

func TestWatchMemory_NeedsAllThreeConditions(t *testing.T) {
	t.Parallel()
	runMemoryCases(t, map[string]memoryCase{
		"all three":                {[]memory{needed(), needed()}, 1},
		"memory is not short":      {busyBut(func(m *memory) { m.owner, m.pods = 9*gib, 18*gib }), 0},
		"the owner is not a cause": {busyBut(func(m *memory) { m.k0s = 3 * gib }), 0},
		"the pods hold little":     {busyBut(func(m *memory) { m.owner, m.pods = 31*gib, 500 }), 0},
		"the pods hold only cache": {busyBut(func(m *memory) { m.owner, m.pods, m.podCache = 30*gib, 100, 1500 }), 0},
		"only k0s holds much":      {busyBut(func(m *memory) { m.owner, m.pods, m.k0s = 29*gib, 100, 2*gib }), 0},
	})
}

func TestWatchMemory_CountsAllMemoryOfTheOwner(t *testing.T) {
	t.Parallel()
	near := busy().with(func(m *memory) { m.owner = 7 * gib })
	runMemoryCases(t, map[string]memoryCase{
		"slow growth":             {near.growing(7850, 7880, 7910, 7940, 7970), 4},
		"fast growth":             {near.growing(5*gib, 5*gib+500, 6*gib+100, 7*gib), 3},
		"growth that is too fast": {near.growing(gib, 4*gib+512, 7*gib), 2},
		"all that k0s leaves":     {busyBut(func(m *memory) { m.reserve, m.owner, m.pods = 4*gib, 4*gib-m.k0s, 28*gib }), 1},
		"a little growth":         {near.growing(7000, 7100, 7200, 7200), 0},
		"shared memory":           {busyBut(func(m *memory) { m.ownerShared = 2900 }), 1},
		"mapped files":            {busyBut(func(m *memory) { m.owner, m.ownerFiles = 3*gib, 4900 }), 1},
		"the code of programs":    {[]memory{near, near}, 0},
		"memory of drivers":       {slices.Concat([]memory{busy()}, slices.Repeat(busyBut(func(m *memory) { m.drivers = 2900 }), 5)), 9},
		"no reserve":              {busyBut(func(m *memory) { m.reserve, m.pods = 0, 26*gib }), 1},
		"a VM with shared memory": {busyBut(func(m *memory) { m.ownerShared, m.pods = 14*gib, 4*gib }), 0},
	})
}

func TestWatchMemory_IgnoresWhatPodsCause(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		near := busy().with(func(m *memory) { m.owner, m.pods = 7*gib, 19*gib })
		for name, change := range map[string]func(m *memory){
			"programs":     func(m *memory) { m.pods = 24 * gib },
			"page cache":   func(m *memory) { m.pods, m.podCache = 20*gib, 4*gib },
			"dentries":     func(m *memory) { m.pods, m.podSlabs = 20*gib, 4*gib },
			"tmpfs":        func(m *memory) { m.podShared = 5 * gib },
			"mapped files": func(m *memory) { m.podFiles = 5 * gib },
			"k0s":          func(m *memory) { m.pods, m.k0s = 24*gib, gib },
			"ZFS":          func(m *memory) { m.pods, m.zfs = 20*gib, 4*gib },
			"freed pages":  func(m *memory) { m.pods, m.freeLists = 20*gib, 4*gib },
		} {
			for _, l := range []layout{usualLayout(), {slice: "5spot.slice", v1: true, systemdDriver: true}} {
				require.Zero(t, endsAt(t, path, l, near.with(change), near, near.with(change)), name)
			}
		}
	})
}

func TestWatchMemory_FitsHostsOfAllSizes(t *testing.T) {
	t.Parallel()
	for _, total := range []int{8 * gib, 16 * gib, 32 * gib, 256 * gib} {
		for _, used := range []int{total / 4, total / 2, total * 3 / 4} {
			// The default reserve adds a sixteenth to what is in use, and the owner takes a quarter of that.
			m := memory{total: total, reserve: used + total/16, ownerFiles: total / 10, k0s: 200}
			m.pods = total - m.reserve
			why := fmt.Sprintf("%d of %d MiB in use", used, total)
			states := m.growing(used+total/64, used+total/64, m.reserve-m.k0s)
			require.Equal(t, 3, endsAt(t, os.Getenv("PATH"), usualLayout(), states...), why)
		}
	}
}

func TestWatchMemory_EndsLoanIfOwnerKeepsWaiting(t *testing.T) {
	t.Parallel()
	squeezed := busy().with(func(m *memory) { m.k0s = 2 * gib })
	mapping := busy().with(func(m *memory) { m.pods, m.podFiles = 0, 26*gib })
	runMemoryCases(t, map[string]memoryCase{
		"a user":                 {squeezed.waiting("user.slice", 20, 1, 0), 13},
		"a service":              {squeezed.waiting("system.slice", 100, 1, 0), 13},
		"rarely":                 {squeezed.waiting("user.slice", 19, 1, 0), 0},
		"no longer":              {squeezed.waiting("user.slice", 90, 0, 0), 0},
		"at his own limit":       {squeezed.waiting("user.slice", 90, 1, 1), 0},
		"only the cluster":       {squeezed.waiting("kubepods.slice", 90, 1, 0), 0},
		"while pods map files":   {mapping.waiting("user.slice", 90, 1, 0), 0},
		"while memory is enough": {busy().with(func(m *memory) { m.pods = 23 * gib }).waiting("user.slice", 90, 1, 0), 0},
	})
}

func TestWatchMemory_FindsPodsInEachLayout(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for _, l := range []layout{
			usualLayout(), {slice: "5spot.slice", systemdDriver: true},
			{slice: "5spot.slice", v1: true}, {slice: "kubepods.slice", v1: true, systemdDriver: true},
		} {
			require.Equal(t, 2, endsAt(t, path, l, busy(), needed()), l)
		}
	})
}

func TestWatchMemory_CountsZFSCacheAsSpare(t *testing.T) {
	t.Parallel()
	runMemoryCases(t, map[string]memoryCase{
		"large": {busyBut(func(m *memory) { m.owner, m.pods, m.zfs = 10*gib, 10*gib, 11*gib }), 0},
		"small": {busyBut(func(m *memory) { m.owner, m.pods, m.zfs = 10*gib, 20*gib, gib }), 1},
	})
}

func TestWatchMemory_TakesPodsWithoutLimitAsNoReserve(t *testing.T) {
	t.Parallel()
	for l, file := range map[layout][2]string{
		usualLayout():                    {"memory.max", "max"},
		{slice: "5spot.slice", v1: true}: {"memory.limit_in_bytes", "9223372036854771712"},
	} {
		files := busy().with(func(m *memory) { m.pods = 26 * gib }).files(l)
		files[l.pods()+"/"+file[0]] = file[1] + "\n"
		require.Equal(t, 1, newHost(t, os.Getenv("PATH")).watchMemory(t, l, "", files), l)
	}
}

// The counters change in the middle of the second check, after the first read of /proc/meminfo.
func TestWatchMemory_IgnoresPodsThatChangeDuringACheck(t *testing.T) {
	t.Parallel()
	const change = `KERNEL_CHECKS=1; read_zfs_cache() { zfs_cache=0; [ $check != 2 ] || cp -R "$root/during/." "$root"; }`
	l := usualLayout()
	full := busy().with(func(m *memory) { m.owner = 7 * gib })
	less := full.with(func(m *memory) { m.pods -= 900 })
	for name, test := range map[string]struct{ before, cgroups, meminfo memory }{
		"pods allocate after their cgroup is read": {less, less, full},
		"pods free after their cgroup is read":     {full, full, less},
		"pods free before their cgroup is read":    {full, less, less},
	} {
		h := newHost(t, os.Getenv("PATH"))
		during := test.cgroups.files(l)
		during["proc/meminfo"] = test.meminfo.files(l)["proc/meminfo"]
		for file, content := range during {
			h.write(t, "during/"+file, content)
		}
		require.Zero(t, h.watchMemory(t, l, change, test.before.files(l), test.before.files(l), full.files(l)), name)
	}
}

func TestWatchMemory_KeepsLoanWhileAFileIsUnreadable(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		l := usualLayout()
		good := needed().with(func(m *memory) { m.zfs = 1 }).files(l)
		var checks []kernelFiles
		for name, content := range good {
			if !strings.ContainsAny(content, "02") || name == "proc/zoneinfo" {
				continue
			}
			for _, damaged := range []string{"", strings.NewReplacer("0", "x", "2", "x").Replace(content)} {
				checks = append(checks, maps.Clone(good))
				checks[len(checks)-1][name] = damaged
			}
		}
		require.Equal(t, len(checks)+1, newHost(t, path).watchMemory(t, l, "", append(checks, good)...))
	})
}

// A worker profile with a cgroupRoot moves the pods, and an old kernel has no MemAvailable.
func TestWatchMemory_KeepsLoanWhileAFileIsMissing(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		l := usualLayout()
		for _, missing := range []string{"meminfo", "/kubepods/", "kubepods.slice", "slice/memory.stat", "zoneinfo", "memory.current"} {
			files := needed().files(l)
			maps.DeleteFunc(files, func(name, _ string) bool { return strings.Contains(name, missing) })
			require.Equal(t, 2, newHost(t, path).watchMemory(t, l, "", files, needed().files(l)), missing)
		}
	})
}

func TestWatchMemory_KillsPodsBeforeItStartsAProgram(t *testing.T) {
	t.Parallel()
	// After the first pause, no program is found, and give_back tells whether the pods are killed.
	const setUp = `sleep() { cp -R "$root/checks/1/." "$root" && sleep() { PATH=/nonexistent; echo $needed >"$max"; }; }
max=$root/sys/fs/cgroup/kubepods.slice/kubepods/memory.max needed=max
give_back() { read -r killed <"${max%/*}/cgroup.kill"; printf '%s\n' "$killed" "$2" "$1" >"$root/given-back"; }`
	onEachShell(t, func(t *testing.T, path string) {
		full := busy().with(func(m *memory) { m.pods = 26 * gib })
		require.Equal(t, 1, newHost(t, path).watchMemory(t, usualLayout(), setUp, full.files(usualLayout())))
	})
}

func TestWatchMemory_PausesOnlyK0s(t *testing.T) {
	t.Parallel()
	l := usualLayout()
	files := needed().files(l)
	files[l.top()+l.slice+"/k0sworker.service/cgroup.procs"] = "0\n9004711\n9004712\n"
	files["proc/9004711/comm"], files["proc/9004712/comm"] = "iptables\n", "k0s\n"
	h := newHost(t, os.Getenv("PATH"))
	require.Equal(t, 1, h.watchMemory(t, l, `kill() { echo "$*" >>"$root/signals"; }`, files))
	require.Equal(t, "-STOP 9004712\n", h.read(t, "signals"))
}

func TestWatchMemory_EndsWithTheLoan(t *testing.T) {
	t.Parallel()
	l := usualLayout()
	files := needed().files(l)
	files[leavingPath] = ""
	h := newHost(t, os.Getenv("PATH"))
	require.Zero(t, h.watchMemory(t, l, "", busy().files(l), files, needed().files(l)))
	require.Empty(t, h.read(t, l.pods()+"/cgroup.kill"))
}

func TestGuard_RequestsReclaimWhenOwnerNeedsMemory(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for _, idle := range []bool{true, false} {
			h := newWorkstation(t, path)
			h.lend(t, Join{Idle: idle, HasOwner: true})
			for name, content := range needed().files(usualLayout()) {
				h.write(t, name, content)
			}
			h.program(t, "curl", "echo '"+present+"'")
			h.logged(t, "k0s", "")
			// The first two processes listen on the pipes.
			h.callGuard(t, `start_listening; set -- $listeners; shift 2; [ $# = 0 ] || wait "$1"`)
			require.Equal(t, idle, h.has(leavingPath))
			require.Equal(t, idle, strings.Contains(h.read(t, "calls"), "reclaim-reason=memory: the owner needs more than spec.memoryReserve "))
		}
	})
}
