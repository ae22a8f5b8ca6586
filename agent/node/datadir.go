package node

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// k0sUnit is the service that `k0s install worker` writes.
const k0sUnit = "/etc/systemd/system/k0sworker.service"

// Kubeconfigs returns the paths at which this host may have the kubelet's kubeconfig.
func Kubeconfigs() []string { return withDataDir(DefaultKubeconfigs(), k0sUnit) }

// withDataDir puts the kubeconfig in the --data-dir of k0s before the default paths. Paths that a
// user has chosen are returned unchanged. The unit is read each time, because each join writes it.
func withDataDir(paths []string, unit string) []string {
	text, err := os.ReadFile(unit)
	if err != nil || !slices.Equal(paths, DefaultKubeconfigs()) {
		return paths
	}
	flag := regexp.MustCompile(`(?m)^\s*ExecStart=.*\s(?:"--data-dir=([^"]+)"|--data-dir[= ]+(?:"([^"]+)"|(\S+)))`)
	found := flag.FindStringSubmatch(strings.ReplaceAll(string(text), "\\\n", " "))
	if found == nil {
		return paths
	}
	path := filepath.Join(strings.ReplaceAll(cmp.Or(found[1:]...), `\x20`, " "), "kubelet.conf")
	return slices.Compact(slices.Concat([]string{path}, paths))
}
