package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const unmendedWarning = "/" + savedPath + " has rules of the cluster, so the next boot may load no firewall"

func TestSavedRules_ThatCannotBeMendedAreLoggedOncePerSave(t *testing.T) {
	t.Parallel()
	for name, obstruct := range map[string]func(*testing.T, *host){
		"the file is immutable":  func(t *testing.T, h *host) { t.Helper(); h.program(t, "ln", "echo denied >&2; exit 1") },
		"the owner's Kubernetes": func(t *testing.T, h *host) { t.Helper(); h.touch(t, "etc/systemd/system/k3s.service") },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, saved, _ := newHostWithSavedRules(t, os.Getenv("PATH"))
			h.logged(t, "logger", "")
			obstruct(t, h)
			for saves := 1; saves <= 2; saves++ {
				h.writeLater(t, savedPath, saved+strings.Repeat("\n", saves))
				for range 2 {
					_, output := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", "stopped", h.root)
					require.Empty(t, output)
				}
				require.Equal(t, saves, strings.Count(h.read(t, "calls"), unmendedWarning))
			}
			require.NotContains(t, h.read(t, "calls"), "Removed the cluster's rules")
			requireOwnersLines(t, h.read(t, savedPath), name)
		})
	}
}

func TestSavedRules_ThatCannotBeMendedDoNotGrowTheRecord(t *testing.T) {
	t.Parallel()
	onShells(t, shellsWithReplaceableTools(t), func(t *testing.T, path string) {
		h, _, _ := newHostWithSavedRules(t, path)
		h.program(t, "ln", "exit 1")
		later := strings.Repeat("f", 64)
		h.protect(t, "stopped")
		h.write(t, sandboxes, later+"\x00"+later+"0\x00"+sandboxID)
		h.protect(t, "stopped")
		h.protect(t, "stopped")
		require.Equal(t, sandboxID+"\n"+later+"\n", h.read(t, "var/lib/5spot-host/containers"))
	})
}
