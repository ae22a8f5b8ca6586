package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSync_RequiresAPod(t *testing.T) {
	h := newHost(t)
	require.Equal(t, ExitUsage, h.run("sync"))
	require.Contains(t, h.err.String(), "NODE_NAME and POD_NAMESPACE must be set: sync must run in the DaemonSet's pod")

	t.Setenv("KUBERNETES_SERVICE_HOST", "") // this test may itself run in a pod
	h.env.Getenv = func(string) string { return "set" }
	require.Equal(t, ExitUsage, h.run("sync"))
	require.Contains(t, h.err.String(), "sync must run in the DaemonSet's pod, with its ServiceAccount")
}

func TestSync_Ready(t *testing.T) {
	h := newHost(t)
	h.env.Root = t.TempDir()
	require.Equal(t, ExitFailed, h.run("sync", "--ready"))
	require.Equal(t, "5spot-reclaim-agent: the installer has not checked this host yet\n", h.err.String())

	ready := filepath.Join(h.env.Root, "run/5spot-installer/ready")
	require.NoError(t, os.MkdirAll(filepath.Dir(ready), 0o755))
	require.NoError(t, os.WriteFile(ready, []byte("the unit is masked\n"), 0o644))
	require.Equal(t, ExitFailed, h.run("sync", "--ready"))
	require.Equal(t, "5spot-reclaim-agent: the unit is masked\n", h.err.String())

	require.NoError(t, os.WriteFile(ready, nil, 0o644))
	require.Equal(t, ExitOK, h.run("sync", "--ready"))
}

func TestUninstall_WithoutAnAgent(t *testing.T) {
	h := newHost(t)
	h.env.Root = t.TempDir()
	require.Equal(t, ExitOK, h.run("uninstall"))
	require.Equal(t, "no DaemonSet has installed an agent on this host: nothing to uninstall\n", h.out.String())
}
