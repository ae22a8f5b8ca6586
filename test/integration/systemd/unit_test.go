package systemd

import (
	"os"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/systemd"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

func TestUnit(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{})
	m := startManager(t)

	t.Log("The unit is active without a Node")
	m.write("etc/elsewhere/reclaim.toml", "match_commands = ['java']\n")
	require.NoError(t, os.Symlink("elsewhere/reclaim.toml", m.path("etc/reclaim.toml")))
	m.must("start", systemd.UnitName) // returns after READY=1
	m.awaitStatus("standby: no usable credential: no kubeconfig at /run/5spot/kubelet.conf")

	t.Log("It reloads a file behind a link to another directory, for which inotify has no event")
	m.write("etc/elsewhere/reclaim.toml", "match_commands = ['/usr/bin/java']\n")
	m.must("reload", systemd.UnitName)
	m.awaitStatus("configuration refused: /run/5spot/reclaim.toml:1: match_commands")
	require.Equal(t, "active", m.show("ActiveState"))
	require.Equal(t, "0", m.show("NRestarts"))

	t.Log("The watchdog restarts an agent that hangs")
	before := m.number("MainPID")
	require.Positive(t, before)
	require.NoError(t, syscall.Kill(before, syscall.SIGSTOP))
	w, err := workstation.New(cp, "ws-1", m.path("etc"))
	require.NoError(t, err)
	require.NoError(t, w.Match("unit-owner"))
	_, err = w.Register(t.Context())
	require.NoError(t, err)
	m.awaitStatus("armed: 1 commands, 0 argument substrings; proc-connector; Node ws-1")
	require.Equal(t, "1", m.show("NRestarts"))

	t.Log("The unit's restrictions do not keep the kernel's process events from the agent")
	proctest.Sleeper(t, "unit-owner")
	m.awaitStatus("requested: process-match: unit-owner")
	require.Contains(t, m.log(), "match.source=exec")

	m.must("stop", systemd.UnitName)
	require.Equal(t, "inactive", m.show("ActiveState"), "the unit must not fail or be killed after the timeout")
}
