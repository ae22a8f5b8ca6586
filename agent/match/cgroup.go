package match

import (
	"slices"
	"strings"

	"github.com/prometheus/procfs"
)

// Vantage is the cgroup namespace from which paths are read. In a private one, the kernel writes
// other cgroups' paths relative to the namespace's root: "/../../podB/ctr" begins two levels up.
// The zero Vantage is the host's own namespace, where paths are absolute.
type Vantage struct {
	// depth is the number of levels between the host's root cgroup and the namespace's, per
	// hierarchy.
	depth map[int]int
}

// NewVantage derives the depth from the cgroups of PID 1, which is in the host's root cgroup or, in
// "/init.scope", one level below.
func NewVantage(pid1 []procfs.Cgroup) Vantage {
	v := Vantage{depth: map[int]int{}}
	for _, cgroup := range pid1 {
		v.depth[cgroup.HierarchyID] = levelsUp(components(cgroup.Path))
	}
	return v
}

// pod reports whether any of the cgroups places a process in a pod of the cluster. Under cgroup v1
// there is one per hierarchy, and a service manager may have moved the process in some hierarchies
// only.
func (v Vantage) pod(cgroups []procfs.Cgroup) bool {
	for _, cgroup := range cgroups {
		if path, sibling := v.absolute(cgroup); sibling || podPath(path) {
			return true
		}
	}
	return false
}

// absolute returns the components of a cgroup's path from the host's root. sibling is true when the
// path goes up fewer levels than there are to that root: the process is then below the reader's own
// top-level cgroup. Only a reader in a pod sees such paths, because the agent's unit has no private
// cgroup namespace. So the process is in a pod, too.
func (v Vantage) absolute(cgroup procfs.Cgroup) (path []string, sibling bool) {
	path = components(cgroup.Path)
	up := levelsUp(path)
	return path[up:], up < v.depth[cgroup.HierarchyID]
}

func components(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

func levelsUp(path []string) int {
	n := 0
	for n < len(path) && path[n] == ".." {
		n++
	}
	return n
}

// podPath reports whether a cgroup belongs to a pod of the cluster, by the places where the kubelet
// and the runtimes create them.
func podPath(path []string) bool {
	if len(path) > 0 && (path[0] == "kata_overhead" || path[0] == "k8s.io") {
		return true
	}
	groups, rest := cutGroups(path)
	if slices.ContainsFunc(groups, kubepods) {
		return true
	}
	if len(rest) > 1 && strings.HasSuffix(rest[0], ".service") {
		rest = rest[1:]
	}
	return len(rest) > 0 && mismatched(rest[0])
}

// kubepods reports whether a name is that of the kubelet's cgroup for all pods. With the systemd
// driver, the cgroup root /k0s makes k0s.slice/k0s-kubepods.slice.
func kubepods(name string) bool {
	return name == "kubepods" || strings.HasSuffix("-"+name, "-kubepods.slice")
}

// cutGroups splits a path after the components that can be part of a kubelet's cgroup root: slices
// and plain directories. It stops at sessions, units and containers, because the owner's kind
// cluster has the same names as the node below those.
func cutGroups(path []string) (groups, rest []string) {
	if len(path) > 0 {
		switch path[0] {
		case "user.slice", "machine.slice", "machine", "docker", "lxc", "libpod_parent":
			return nil, path
		}
	}
	n := 0
	for n < len(path) && (strings.HasSuffix(path[n], ".slice") || plainDirectory(path[n])) {
		n++
	}
	return path[:n], path[n:]
}

// idDigits is the number of hexadecimal digits from which the end of a name is a container's id.
const idDigits = 32

func plainDirectory(name string) bool {
	return !strings.ContainsAny(name, ".:") && len(name)-len(strings.TrimRight(name, "0123456789abcdef")) < idDigits
}

// service returns the system service that a path is in, without ".service", or an empty string for
// a session or a container. A plain directory counts, too: kubeletCgroups can be /k0s/kubelet.
func service(path []string) string {
	groups, rest := cutGroups(path)
	switch {
	case len(groups) == 0:
		return ""
	case len(rest) == 0:
		return groups[len(groups)-1]
	case strings.HasSuffix(rest[0], ".service"):
		return strings.TrimSuffix(rest[0], ".service")
	}
	return ""
}

// mismatched reports whether a cgroup has the name that results when the kubelet uses the systemd
// cgroup driver and the runtime does not: the runtime creates a directory called "slice:prefix:id"
// below its own cgroup.
func mismatched(component string) bool {
	slice, rest, _ := strings.Cut(component, ":")
	return strings.Count(rest, ":") == 1 && strings.Contains("-"+slice, "-kubepods")
}
