package match

import (
	"github.com/prometheus/procfs"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// machinery reports whether a process is a component of the node, such as the kubelet, or was
// started by one. The arguments of such processes contain node labels, image and container names.
// Otherwise a substring meant for the owner's programs would match them.
func (v Vantage) machinery(comm string, cgroups []procfs.Cgroup) bool {
	if reclaim.IsMachinery(comm) {
		return true
	}
	for _, cgroup := range cgroups {
		if path, _ := v.absolute(cgroup); machineryService(service(path)) {
			return true
		}
	}
	return false
}

func machineryService(unit string) bool {
	switch unit {
	case "k0sworker", "k0scontroller", "kubelet", "containerd", "crio", "5spot-guard", "5spot-protect", "5spot-network":
		return true
	}
	return false
}
