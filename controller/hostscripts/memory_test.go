package hostscripts

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// busy is a host with full pods, on which just enough memory is spare: 512 MiB besides the mapped files.
func busy() memory {
	return memory{total: 32 * gib, owner: 6*gib + 312, ownerFiles: gib, pods: 24 * gib, k0s: 200}
}

// needed is the same host after the owner has taken another MiB.
func needed() memory { return busy().with(func(m *memory) { m.owner++ }) }

func (m memory) with(change func(m *memory)) memory {
	change(&m)
	return m
}

// swapping returns the state after so many MiB of the owner have left for the swap.
func (m memory) swapping(size int) memory {
	m.owner, m.swapped = m.owner-size, m.swapped+size
	return m
}

func allLayouts() []layout {
	return []layout{
		usualLayout(), {slice: "5spot.slice", systemdDriver: true}, {slice: "kubepods.slice", bareRoot: true},
		{slice: "5spot.slice", v1: true}, {slice: "kubepods.slice", v1: true, systemdDriver: true},
	}
}

func TestWatchMemory_EndsLoanAtAThirtySecondOrAt512MiB(t *testing.T) {
	t.Parallel()
	for total, least := range map[int]int{4 * gib: 128, 8 * gib: 256, 16 * gib: 512, 256 * gib: 512} {
		enough := memory{total: total, pods: total / 2, owner: total/2 - least}
		short := enough.with(func(m *memory) { m.owner++ })
		require.Equal(t, 2, endsAt(t, os.Getenv("PATH"), usualLayout(), enough, short), total)
	}
}

func TestWatchMemory_NeedsPodsThatHoldAThirtySecond(t *testing.T) {
	t.Parallel()
	little := memory{total: 32 * gib, owner: 29 * gib, k0s: 2 * gib, pods: gib - 1}
	enough := little.with(func(m *memory) { m.pods++ })
	require.Equal(t, 2, endsAt(t, os.Getenv("PATH"), usualLayout(), little, enough))
}

// Shared memory and mapped files count once, and the files of k0s not at all.
func TestWatchMemory_CountsWhatIsInUse(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for _, l := range allLayouts() {
			withTmpfs := busy().with(func(m *memory) { m.pods, m.podShared = 20*gib, 4*gib })
			require.Equal(t, 6, endsAt(t, path, l, busy(), withTmpfs,
				busy().with(func(m *memory) { m.owner, m.ownerShared = m.owner-gib, gib }),
				busy().with(func(m *memory) { m.pods, m.podFiles = 20*gib, 4*gib }),
				busy().with(func(m *memory) { m.k0sFiles = 2 * gib }),
				withTmpfs.with(func(m *memory) { m.ownerFiles++ })), l)
		}
	})
}

func TestWatchMemory_DoesNotAskWhoNeedsTheMemory(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(m *memory){
		"shared memory of the owner": func(m *memory) { m.ownerShared++ },
		"mapped files of the owner":  func(m *memory) { m.ownerFiles++ },
		"a guest of VirtualBox":      func(m *memory) { m.guest++ },
		"programs of pods":           func(m *memory) { m.pods++ },
		"mapped files of pods":       func(m *memory) { m.podFiles++ },
		"shims":                      func(m *memory) { m.k0s++ },
	} {
		require.Equal(t, 2, endsAt(t, os.Getenv("PATH"), usualLayout(), busy(), busy().with(change)), name)
	}
}

func TestWatchMemory_CountsCachesAndFreeListsAsSpare(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(m *memory){
		"ZFS":        func(m *memory) { m.zfs = 1400 },
		"GPU":        func(m *memory) { m.gpu = 1400 },
		"free lists": func(m *memory) { m.freeLists = 1400 },
	} {
		require.Equal(t, 2, endsAt(t, os.Getenv("PATH"), usualLayout(), busy().with(change), needed().with(change)), name)
	}
}

func TestWatchMemory_CountsVirtualBoxGuestOnce(t *testing.T) {
	t.Parallel()
	asGuest := func(m *memory) { m.owner, m.guest = m.owner-6*gib, 6*gib }
	for _, l := range []layout{usualLayout(), {slice: "5spot.slice", v1: true}} {
		require.Equal(t, 2, endsAt(t, os.Getenv("PATH"), l, busy().with(asGuest), needed().with(asGuest)), l)
	}
}

func TestWatchMemory_CountsWhatIsSwappedDuringTheLoan(t *testing.T) {
	t.Parallel()
	earlier := func(m *memory) { m.swapped = 3 * gib }
	returned := func(m *memory) { m.swapped, m.swapCached = gib, gib }
	for name, states := range map[string][]memory{
		"swapping hides no shortage":      {busy(), busy().swapping(gib), needed().swapping(gib)},
		"earlier swap does not count":     {busy().with(earlier), busy().with(earlier), needed().with(earlier)},
		"earlier swap is freed and taken": {busy().with(earlier), busy(), needed().swapping(gib)},
		"pages have returned":             {busy(), busy().with(returned), needed().with(returned)},
		"at most an eighth counts": {
			busy(), needed().swapping(4*gib + 1), needed().swapping(4 * gib),
		},
	} {
		require.Equal(t, 3, endsAt(t, os.Getenv("PATH"), usualLayout(), states...), name)
	}
}

// k0s has the size that was measured with 20 pods. zram shrinks the owner's pages to a third.
func TestDefaultReserve_LeavesRoomBesideFullPods(t *testing.T) {
	t.Parallel()
	for _, desk := range []struct{ total, owner, files, growth int }{
		{8 * gib, 4500, 400, 512}, {16 * gib, 6300, 900, 768}, {32 * gib, 14300, 1500, 1536}, {128 * gib, 64 * gib, 8 * gib, 4 * gib},
	} {
		m := memory{total: desk.total, owner: desk.owner, ownerFiles: desk.files}
		reserve := m.defaultReserve(t, usualLayout(), Join{Idle: true})
		m.pods, m.k0s, m.k0sFiles = m.total-reserve, 260, 250
		states := []memory{m, m.with(func(m *memory) { m.owner += desk.growth })}
		for _, swapped := range []int{m.total / 16, m.total / 8, m.total / 4} {
			states = append(states, m.swapping(swapped).with(func(m *memory) { m.zram = swapped / 3 }))
		}
		states = append(states, m.with(func(m *memory) { m.owner = reserve - m.k0s - m.ownerFiles - 255 }))
		require.Equal(t, len(states), endsAt(t, os.Getenv("PATH"), usualLayout(), states...), fmt.Sprint(desk))
	}
}

func TestWatchMemory_ChecksMoreOftenAsLessIsSpare(t *testing.T) {
	t.Parallel()
	var checks []kernelFiles
	for _, spare := range []int{20 * gib, 2 * gib, 2*gib - 1, gib, 512, 511, -gib} {
		m := memory{total: 32 * gib, ownerFiles: 2 * gib, pods: 100, owner: 30*gib - 100 - spare}
		checks = append(checks, m.files(usualLayout()))
	}
	h := newHost(t, os.Getenv("PATH"))
	require.Zero(t, h.watchMemory(t, usualLayout(), "", checks...))
	require.Equal(t, []string{"0.5", "0.5", "0.4", "0.3", "0.2", "0.1", "0.1"}, strings.Fields(h.read(t, "pauses")))
}

// The pods free memory between the two readings of the first check.
func TestWatchMemory_ConfirmsAShortage(t *testing.T) {
	t.Parallel()
	const change = `read_free_lists() { free_lists=0; [ $check != 1 ] || cp "$root/freed" "$root/proc/meminfo"; }`
	h, l := newHost(t, os.Getenv("PATH")), usualLayout()
	h.write(t, "freed", busy().meminfo())
	require.Equal(t, 2, h.watchMemory(t, l, change, needed().files(l), needed().files(l)))
}

func TestWatchMemory_KeepsLoanWhileAFileIsUnreadable(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		l := usualLayout()
		good := needed().with(func(m *memory) { m.zfs = 1 }).files(l)
		var checks []kernelFiles
		for _, name := range []string{
			"proc/meminfo", "proc/spl/kstat/zfs/arcstats", l.top() + "memory.stat", l.top() + l.slice + "/memory.stat",
			l.pods() + "/memory.stat", l.pods() + "/memory.current",
		} {
			for _, damaged := range []string{"", strings.NewReplacer("0", "x", "2", "x").Replace(good[name])} {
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
	// After the last reading, no program is found, and give_back tells whether the pods are killed.
	const setUp = `read_free_lists() { free_lists=0 PATH=/nonexistent; }
give_back() { read -r killed <"$pods_cgroup/cgroup.kill"; printf '%s\n' "$killed" "$2" "$1" >"$root/given-back"; }`
	onEachShell(t, func(t *testing.T, path string) {
		require.Equal(t, 1, newHost(t, path).watchMemory(t, usualLayout(), setUp, needed().files(usualLayout())))
	})
}

func TestWatchMemory_GivesSizesAsReason(t *testing.T) {
	t.Parallel()
	h, l := newHost(t, os.Getenv("PATH")), usualLayout()
	short := needed().swapping(300).with(func(m *memory) { m.zfs, m.freeLists = 20, 4 })
	require.Equal(t, 2, h.watchMemory(t, l, "", busy().files(l), short.files(l)))
	const sizes = "511 MiB were spare, below the threshold of 512 MiB, and pods held 24576 MiB"
	require.Contains(t, h.read(t, "given-back"), "\nmemory: "+sizes+"\nmemory is short: "+sizes+
		"; 1835 MiB were available, less 1024 MiB of mapped files and 300 MiB newly swapped\n")
}

func TestWatchMemory_ReasonHasNoNegativeSize(t *testing.T) {
	t.Parallel()
	h, short := newHost(t, os.Getenv("PATH")), memory{total: 7900, owner: 3900, ownerFiles: 2000, pods: 3000}
	require.Equal(t, 1, h.watchMemory(t, usualLayout(), "", short.files(usualLayout())))
	require.Contains(t, h.read(t, "given-back"), "\nmemory: 0 MiB were spare, below the threshold of 247 MiB, ")
}

// A guard that is killed after the pause leaves k0s stopped, so each guard first continues it.
func TestWatchMemory_ContinuesAndPausesOnlyK0s(t *testing.T) {
	t.Parallel()
	l := usualLayout()
	for want, state := range map[string]memory{"-CONT 9004712\n": busy(), "-CONT 9004712\n-STOP 9004712\n": needed()} {
		files := state.files(l)
		files[l.top()+l.slice+"/k0sworker.service/cgroup.procs"] = "0\n9004711\n9004712\n"
		files["proc/9004711/comm"], files["proc/9004712/comm"] = "iptables\n", "k0s\n"
		h := newHost(t, os.Getenv("PATH"))
		h.watchMemory(t, l, `kill() { echo "$*" >>"$root/signals"; }`, files)
		require.Equal(t, want, h.read(t, "signals"))
	}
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
			require.Equal(t, idle, strings.Contains(h.read(t, "calls"), "reclaim-reason=memory: 511 MiB were spare, "))
		}
	})
}
