package systemdnode

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Patience returns the file with which the systemd of a host waits as long for a service as a test
// does. Otherwise it would end and restart a service that starts slowly on a busy machine.
func Patience() map[string]string {
	return map[string]string{"etc/systemd/system.conf.d/test.conf": "[Manager]\nDefaultTimeoutStartSec=15min\n"}
}

// WriteFiles writes files below root, with their directories. Those in etc are not executable.
func WriteFiles(t testing.TB, root string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path, mode := filepath.Join(root, name), os.FileMode(0o755)
		if strings.HasPrefix(name, "etc/") {
			mode = 0o644
		}
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(content), mode))
	}
}

// Files returns the state of every file below these directories of the node: its mode, and its
// checksum or link target.
func (n *Node) Files(dirs ...string) map[string]string {
	n.t.Helper()
	const script = `find "$@" -printf '%M ->%l %p\n'; find "$@" -type f -exec cksum {} +`
	out, _ := n.Enter(append([]string{"sh", "-c", script, "sh"}, dirs...)...).Output() // an uninstallation may delete files meanwhile
	found := map[string]string{}
	for _, line := range regexp.MustCompile(`(?m)^(\S+ .*? )(/.*)$`).FindAllStringSubmatch(string(out), -1) {
		found[line[2]] += line[1]
	}
	require.Subset(n.t, slices.Collect(maps.Keys(found)), dirs)
	require.Regexp(n.t, `(?m)^\d+ \d+ /`, string(out), "there is no checksum")
	return found
}
