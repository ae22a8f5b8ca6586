package k0smotron

import (
	"regexp"
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// HasOwnNetwork reports whether a file of the K0sWorkerConfig gives k0s a network namespace, as in
// deploy/samples/scheduledmachine-own-address.yaml. The cluster then has no part in the host's
// network. The host's scripts look for the same line on its disk.
func HasOwnNetwork(sm *v1alpha1.ScheduledMachine) bool {
	setting := regexp.MustCompile(`(?m)^NetworkNamespacePath=/`)
	files, _ := listOf(specOf(sm.Spec.BootstrapSpec), "files")
	return slices.ContainsFunc(files, func(entry any) bool {
		file, _ := entry.(map[string]any)
		name, _ := file["path"].(string)
		content, _ := file["content"].(string)
		isDropIn := strings.HasPrefix(name, "/etc/systemd/system/k0sworker.service.d/") && strings.HasSuffix(name, ".conf")
		return isDropIn && setting.MatchString(content)
	})
}
