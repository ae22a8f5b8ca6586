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

// memory is the state of a host's memory at one check, in MiB. The sizes of the owner, the pods and k0s
// are what their programs have in memory, without files. Shared memory is also mapped.
type memory struct {
	total                          int
	owner, ownerFiles, ownerShared int
	pods, podFiles, podShared      int
	k0s, k0sFiles                  int
	// swapped is the swap in use. swapCached is the part of it that has returned to memory.
	swapped, swapCached       int
	zram, zfs, gpu, freeLists int
	// guest is the memory of a VirtualBox guest.
	guest int
}

// layout is the way in which a host arranges the cgroups of the cluster.
type layout struct {
	slice             string
	v1, systemdDriver bool
	// bareRoot is a kernel whose root cgroup has no memory.stat.
	bareRoot bool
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

// addCgroup adds the files of a cgroup with so much memory, of which files are mapped files, and shared is
// shared memory.
func (f kernelFiles) addCgroup(l layout, group string, usage, files, shared int) {
	usageFile, statistics := "memory.current", "anon 1\nshmem %s\nfile_mapped %s\nfile_dirty 1\n"
	if l.v1 {
		usageFile, statistics = "memory.usage_in_bytes", "shmem 1\nmapped_file 1\ntotal_shmem %s\ntotal_mapped_file %s\ntotal_dirty 1\n"
	}
	f[path.Join(group, usageFile)] = inBytes(usage) + "\n"
	f[path.Join(group, "memory.stat")] = fmt.Sprintf(statistics, inBytes(shared), inBytes(files+shared))
}

func (m memory) meminfo() string {
	shared := m.ownerShared + m.podShared
	available := max(0, m.total-m.owner-m.pods-m.k0s-shared-m.zram-m.zfs-m.gpu-m.freeLists-m.guest)
	mapped := m.ownerFiles + m.podFiles + m.k0sFiles + shared + m.guest
	return fmt.Sprintf(`MemTotal: %d kB
MemFree: 0 kB
MemAvailable: %d kB
SwapCached: %d kB
SwapTotal: %d kB
SwapFree: %d kB
Mapped: %d kB
Shmem: %d kB
GPUReclaim: %d kB
`, m.total<<10, available<<10, m.swapCached<<10, m.total<<10, (m.total-m.swapped)<<10, mapped<<10, shared<<10, m.gpu<<10)
}

// files returns what the kernel shows for m.
func (m memory) files(l layout) kernelFiles {
	f := kernelFiles{"proc/meminfo": m.meminfo()}
	f["proc/zoneinfo"] = strings.Repeat(fmt.Sprintf("    cpu: 0\n      count: %d\n      high: 7\n", m.freeLists<<7), 2)
	if !l.bareRoot {
		f.addCgroup(l, l.top(), m.total, m.ownerFiles+m.podFiles+m.k0sFiles, m.ownerShared+m.podShared)
	}
	pods := m.pods + m.podFiles + m.podShared
	f.addCgroup(l, l.pods(), pods, m.podFiles, m.podShared)
	if l.systemdDriver {
		f.addCgroup(l, path.Dir(l.pods()), pods, m.podFiles, m.podShared)
		f.addCgroup(l, l.top()+l.slice, m.k0s+m.k0sFiles, m.k0sFiles, 0)
	} else {
		f.addCgroup(l, l.top()+l.slice, pods+m.k0s+m.k0sFiles, m.podFiles+m.k0sFiles, m.podShared)
	}
	if !l.v1 {
		f[l.pods()+"/cgroup.kill"], f[l.top()+"cgroup.controllers"] = "", "cpu memory\n"
	}
	if m.zfs > 0 {
		f["proc/spl/kstat/zfs/arcstats"] = "name type data\nc_min 4 0\nc_max 4 1\nsize 4 " + inBytes(m.zfs) + "\n"
	}
	return f
}

// watchScript runs watch_memory without pauses. Each sleep puts the files of the next check in place.
const watchScript = `root=$1 check=0
. "$root/scripts"
sleep() { echo "$*" >>"$root/pauses" && check=$((check + 1)) && [ -d "$root/checks/$check" ] && cp -R "$root/checks/$check/." "$root"; }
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
	require.Regexp(t, "^memory: ", lines[1])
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

// onNewHost returns a host in state m that is not lent.
func (m memory) onNewHost(t *testing.T, l layout) host {
	t.Helper()
	h := newHost(t, os.Getenv("PATH"))
	for name, content := range m.files(l) {
		if !strings.Contains(name, l.slice) {
			h.write(t, name, content)
		}
	}
	return h
}

// defaultReserve returns the reserve in MiB with which a host in state m joins.
func (m memory) defaultReserve(t *testing.T, l layout, join Join) int {
	t.Helper()
	h := m.onNewHost(t, l)
	status, output := h.joinAs(t, join)
	require.Zero(t, status, output)
	reserve, err := strconv.Atoi(strings.TrimSuffix(h.expand(t, ReservedMemory), "Mi"))
	require.NoError(t, err)
	return reserve
}
