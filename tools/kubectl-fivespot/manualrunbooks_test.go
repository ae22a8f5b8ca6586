package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// No controller runs, so the phases do not change, and the test deletes the Machine.
func TestManual_RecoversFromABadUpgrade(t *testing.T) {
	i := healthyInstallation(t)
	shell := gitOps{&i.server, t.TempDir(), filepath.Dir(i.Management.Kubectl()) + ":" + os.Getenv("PATH")}
	require.NoError(t, os.WriteFile(filepath.Join(shell.dir, "CHILD"), i.Child.Kubeconfig, 0o600))
	stop := commandsWith(t, "on-call.md", "Stop everything", "get sm -A")
	resume := firstCommands(t, "on-call.md", "Lend the stopped machines again")
	killed := func(after string) string {
		shell.sh(t, after)
		return shell.sh(t, `kubectl -n team-a get sm -o jsonpath='{.items[?(@.spec.killSwitch==true)].metadata.name}'`)
	}

	t.Run("all machines return if none was out before", func(t *testing.T) {
		require.Empty(t, killed(resume))
		require.Equal(t, "ws-1 ws-2", killed(stop))
		require.Empty(t, killed(resume))
	})
	t.Run("the list survives a failed attempt", func(t *testing.T) {
		require.Equal(t, "ws-1 ws-2", killed(stop+"(kubectl() { false; }\n"+resume+")"))
		require.Empty(t, killed(resume))
	})
	t.Run("a machine that was out before stays out", func(t *testing.T) {
		kubectl(t, i.Management, `-n team-a patch sm ws-2 --type=merge -p {"spec":{"killSwitch":true}}`)
		require.Equal(t, "ws-1 ws-2", killed(stop+stop))
		require.Equal(t, "ws-2", killed(resume+resume))
	})
	t.Run("check names the previous version", func(t *testing.T) {
		const bad = " app.kubernetes.io/version=v9.0.1"
		kubectl(t, i.Management, "-n 5spot-system label deployment 5spot-controller"+bad)
		kubectl(t, i.Child, "-n 5spot-system label daemonset 5spot-reclaim-agent"+bad)
		shell.sh(t, strings.ReplaceAll(firstCommands(t, "guides/versions.md", "After a bad upgrade"), "PREVIOUS_VERSION", "v9.0.0"))
		require.Regexp(t, `(?s)controller v9\.0\.0.*agent v9\.0\.0`, i.shows(t, "check --probe-hosts=false -o=wide"))
	})
	t.Run("replacing a Machine does not wait for a stopped machine", func(t *testing.T) {
		require.Regexp(t, "(?s)ws-1.*ws-2", shell.sh(t, commandsWith(t, "guides/versions.md", "After a bad upgrade", "get machines")))
		shell.sh(t, stop+"kubectl -n team-a delete machine ws-1")
		replace := firstCommands(t, "guides/versions.md", "When hosts get the new scripts")
		require.Equal(t, "ws-1 ws-2", killed(strings.ReplaceAll(replace, "30m", "1m")))
	})
}
