package hostscripts

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// gib is the number of MiB in a GiB.
const gib = 1024

// memory is the state of a host's memory at one check, in MiB. Shared memory is also mapped.
type memory struct {
	total, reserve                                int
	owner, ownerFiles, ownerShared                int
	pods, podFiles, podShared, podCache, podSlabs int
	k0s, zfs, drivers, freeLists                  int
	// waiter is a cgroup that has waited for so many seconds, and has hit its limit so many times.
	waiter                         string
	waitPercent, waited, limitHits int
}

// layout is the way in which a host arranges the cgroups of the cluster.
type layout struct {
	slice             string
	v1, systemdDriver bool
}

func usualLayout() layout { return layout{slice: "kubepods.slice"} }

func (l layout) top() string {
	if l.v1 {
		return "sys/fs/cgroup/memory/"
	}
	return "sys/fs/cgroup/"
}

func (l layout) pods() string {
	if l.systemdDriver {
		return l.top() + l.slice + ".slice/" + l.slice + "-kubepods.slice"
	}
	return l.top() + l.slice + "/kubepods"
}

// kernelFiles are files in /proc and /sys by their paths.
type kernelFiles map[string]string

func inBytes(mib int) string { return strconv.Itoa(mib << 20) }

// addCgroup adds the files of a cgroup that has the pods and k0s of m.
func (f kernelFiles) addCgroup(l layout, group string, m memory) {
	usage, cache := m.k0s+m.pods+m.podFiles+m.podShared+m.podCache, inBytes(m.podCache)
	mapped, shared, active := inBytes(m.podFiles+m.podShared), inBytes(m.podShared), inBytes(m.podFiles)
	anon := inBytes(m.k0s + m.pods)
	if l.v1 {
		f[group+"/memory.usage_in_bytes"] = inBytes(usage) + "\n"
		f[group+"/memory.stat"] = "shmem 0\nmapped_file 0\ninactive_file 0\nactive_file 0\ntotal_rss " + anon + "\ntotal_shmem " + shared +
			"\ntotal_mapped_file " + mapped + "\ntotal_inactive_file " + cache + "\ntotal_active_file " + active + "\n"
		return
	}
	f[group+"/memory.current"] = inBytes(usage+m.podSlabs) + "\n"
	f[group+"/memory.stat"] = "anon " + anon + "\nshmem " + shared + "\nfile_mapped " + mapped + "\ninactive_file " + cache +
		"\nactive_file " + active + "\nslab_reclaimable " + inBytes(m.podSlabs) + "\n"
}

// files returns what the kernel shows for m.
func (m memory) files(l layout) kernelFiles {
	shared := m.ownerShared + m.podShared
	available := max(0, m.total-m.owner-m.pods-m.k0s-m.zfs-m.drivers-m.freeLists-shared)
	f := kernelFiles{l.top() + "memory.stat": "", "proc/meminfo": fmt.Sprintf(
		"MemTotal: %d kB\nMemFree: 0 kB\nMemAvailable: %d kB\nAnonPages: %d kB\nMapped: %d kB\nShmem: %d kB\nSlab: 0 kB\n",
		m.total<<10, available<<10, (m.owner+m.pods+m.k0s)<<10, (m.ownerFiles+m.podFiles+shared)<<10, shared<<10)}
	f["proc/zoneinfo"] = strings.Repeat(fmt.Sprintf("    cpu: 0\n      count: %d\n      high: 7\n", m.freeLists<<7), 2)
	onlyPods := m
	onlyPods.k0s = 0
	f.addCgroup(l, l.pods(), onlyPods)
	if l.systemdDriver {
		f.addCgroup(l, path.Dir(l.pods()), onlyPods)
		f.addCgroup(l, l.top()+l.slice, memory{k0s: m.k0s})
	} else {
		f.addCgroup(l, l.top()+l.slice, m)
	}
	if l.v1 {
		f[l.pods()+"/memory.limit_in_bytes"] = inBytes(m.total-m.reserve) + "\n"
	} else {
		f[l.pods()+"/memory.max"] = inBytes(m.total-m.reserve) + "\n"
		f[l.pods()+"/cgroup.kill"], f[l.top()+"cgroup.controllers"] = "", "cpu memory\n"
	}
	if m.zfs > 0 {
		f["proc/spl/kstat/zfs/arcstats"] = "name type data\nc_min 4 0\nc_max 4 1\nsize 4 " + inBytes(m.zfs) + "\n"
	}
	if m.waiter != "" {
		f[l.top()+m.waiter+"/memory.pressure"] = fmt.Sprintf("some avg10=%d.08 avg60=0.00 avg300=0.00 total=%d\n", m.waitPercent, m.waited*1e6)
		f[l.top()+m.waiter+"/memory.events"] = fmt.Sprintf("low 0\nhigh 0\nmax %d\noom 0\n", m.limitHits)
	}
	return f
}

// watchScript runs watch_memory without pauses. Each sleep puts the files of the next check in place.
const watchScript = `root=$1 check=0
. "$root/scripts"
sleep() { check=$((check + 1)) && [ -d "$root/checks/$check" ] && cp -R "$root/checks/$check/." "$root"; }
give_back() { printf '%s\n' "$check" "$2" "$1" >>"$root/given-back"; }
eval "$2"
sleep && can_watch_memory && watch_memory`

// watchMemory runs one check for each set of files, after the shell commands in setUp. It returns the
// number of the check that has ended the loan, or 0.
func (h host) watchMemory(t *testing.T, l layout, setUp string, checks ...kernelFiles) int {
	t.Helper()
	h.write(t, "scripts", cleanUpCode()+code("meminfo.sh")+code("memory.sh"))
	h.write(t, "var/lib/5spot-host/data", "slice "+l.slice+"\n")
	require.NoError(t, os.Remove(filepath.Join(h.root, "proc/meminfo")))
	for i, files := range checks {
		for name, content := range files {
			h.write(t, fmt.Sprintf("checks/%d/%s", i+1, name), content)
		}
	}
	status, output := h.sh(t, "-c", watchScript, "sh", h.root, setUp)
	require.Zero(t, status, output)
	require.Empty(t, output)
	if !h.has("given-back") {
		return 0
	}
	lines := strings.Split(strings.TrimSpace(h.read(t, "given-back")), "\n")
	require.Len(t, lines, 3, "the loan ends once")
	require.Equal(t, "memory: the owner needs more than spec.memoryReserve", lines[1])
	check, err := strconv.Atoi(lines[0])
	require.NoError(t, err)
	return check
}

// endsAt returns the number of the state at which a new host ends its loan, or 0.
func endsAt(t *testing.T, shellPath string, l layout, states ...memory) int {
	t.Helper()
	var checks []kernelFiles
	for _, state := range states {
		checks = append(checks, state.files(l))
	}
	return newHost(t, shellPath).watchMemory(t, l, "", checks...)
}
