package agent

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// testInstaller gives the installer only the rights of its pod: no capabilities, the mounts that it
// needs, and its ServiceAccount.
func testInstaller(t *testing.T, cp *controlplane.ControlPlane, binary string) {
	s := newEnvironment(t, cp, binary)
	s.scene("the agent follows label, ConfigMap and image", followsChanges)
	s.scene("deleting the Node uninstalls the agent, and the journal explains the removal", goesWithTheNode)
	s.scene("an agent without installer waits, serves the next Node, and is uninstalled by hand", leftBehind)
	s.scene("the next pod completes what a killed one began", continuesAfterKill)
	s.scene("a masked unit is refused until it is unmasked", respectsMask)
	for option, message := range map[string]string{"ro": "is not writable", "noexec": "is mounted noexec"} {
		s.scene("a target that "+message+" is refused", func(s *environment) {
			s.host.Run("mount", "-t", "tmpfs", "-o", option, "tmpfs", "/usr/local/bin")
			defer s.host.Run("umount", "/usr/local/bin")
			s.refuses("/usr/local/bin "+message, "ReclaimAgentHostUnsuitable").stop()
		})
	}
	s.scene("the Node of another machine is refused", func(s *environment) {
		other := strings.Repeat("0", 32)
		s.reports(other)
		s.refuses(fmt.Sprintf("the Node has machine id %q and this host has %q", other, s.host.MachineID()), "ReclaimAgentOtherMachine")
	})
	s.scene("deleting the installer's roles and then its DaemonSet uninstalls the agent", func(s *environment) {
		s.start(image).awaitReady()
		s.kubectl("delete", "-f", "deploy/node-agent/rbac.yaml", "-f", "deploy/node-agent/daemonset.yaml")
		s.awaitPristine()
	})
}

func followsChanges(s *environment) {
	p := s.start(image)
	p.awaitReady()
	require.Equal(s.t, "enabled", s.show("UnitFileState"))
	s.awaitAgent(armed)

	before, pid := s.stamps(), s.show("MainPID")
	p.stop()
	p = s.start(image)
	p.awaitReady()
	require.Equal(s.t, before, s.stamps(), "a rolling update must not change files")

	s.configure("match_comands = []\n")
	p.awaitRefusal(`reclaim.toml:1: unknown key "match_comands"`)
	s.awaitWarning("ReclaimAgentConfigRefused")
	require.Equal(s.t, strings.TrimSpace(java), s.host.Run("cat", reclaim.ConfigPath))

	s.host.Run("cp", "/bin/sleep", "/opt/owned")
	s.host.Run("systemd-run", "--unit=owned", "--service-type=exec", "/opt/owned", "infinity")
	s.configure("match_commands = ['steam', 'owned']\n")
	s.awaitAgent(`"alreadyRunning":["owned"]`)
	p.stop()
	require.Equal(s.t, pid, s.show("MainPID"), "only a new image restarts the agent")

	s.start(nextImage).awaitReady()
	require.NotEqual(s.t, pid, s.show("MainPID"))
	require.Equal(s.t, "0", s.show("NRestarts"))
	s.host.Run("cmp", nextImage, program)
	s.awaitAgent(`"alreadyRunning":["owned"]`)
	require.NotContains(s.t, s.node().Annotations, reclaim.AnnotationRequested, "the program ran before its entry was added")

	s.label("null")
	s.awaitPristine()
	require.Equal(s.t, "not-found", s.show("LoadState"))
	s.host.Run("test", "!", "-e", "/run/5spot-reclaim-agent")
}

// stamps returns the inode and modification time of each file, which change when it is rewritten.
func (s *environment) stamps() string {
	return s.host.Run("stat", "--format=%n %i %y", program, unitPath, reclaim.ConfigPath, record)
}

func goesWithTheNode(s *environment) {
	s.start(image)
	s.awaitAgent(armed)
	s.host.Run(program, "reclaim", "I need the memory")
	s.awaitAgent(`"state":"requested"`)
	require.NoError(s.t, s.admin.Delete(s.t.Context(), s.node()))
	s.awaitPristine()
	s.host.Run("journalctl", "--sync")
	require.Regexp(s.t, `this machine leaves its cluster.*manual: I need the memory.*status.reclaim.returnsAt.*`+reclaim.KeepPath,
		s.host.Run("journalctl", "-u", unit, "-p", "warning", "-o", "cat"))
}

func leftBehind(s *environment) {
	require.Contains(s.t, s.host.Run(image, "uninstall"), "nothing to uninstall")
	p := s.start(image)
	s.awaitAgent(armed)
	pid := s.show("MainPID")
	p.kill()
	s.label("null")
	s.awaitAgent(`"state":"standby"`)

	require.NoError(s.t, s.admin.Delete(s.t.Context(), s.node()))
	s.join()
	s.awaitAgent(armed)
	p = s.start(image)
	p.awaitReady()
	require.Equal(s.t, pid, s.show("MainPID"))
	require.Contains(s.t, s.host.Run("cat", record), string(s.node().UID))

	p.kill()
	require.NoError(s.t, os.WriteFile(s.host.Path(reclaim.ConfigPath), []byte("# mine\n"), 0o644))
	out := s.host.Run(program, "uninstall")
	require.Contains(s.t, out, "left "+reclaim.ConfigPath+": it was changed after the installation")
	require.Contains(s.t, out, "the agent was uninstalled from this host")
	require.NoError(s.t, os.Remove(s.host.Path(reclaim.ConfigPath)))
	s.awaitPristine()
}

// TestInstaller_ContinuesAfterBeingKilledAtAnyPoint has every point. This one has the real lock and
// the real systemd.
func continuesAfterKill(s *environment) {
	exists := func(path string) bool { _, err := os.Lstat(s.host.Path(path)); return err == nil }
	s.start(image).killWhen(func() bool { return exists(record) })
	p := s.start(image)
	s.awaitAgent(armed)

	p.killWhen(func() bool { return !exists(linkPath) }, func() { s.label("null") })
	s.start(image)
	s.awaitPristine()
	require.Equal(s.t, "inactive", s.show("ActiveState"))
}

func respectsMask(s *environment) {
	s.host.Run("systemctl", "mask", unit)
	s.refuses(unit+" is masked on this host", "ReclaimAgentUnitMasked")
	s.host.Run("systemctl", "unmask", unit)
	s.configure(steam) // starts the next round early
	s.awaitAgent(armed)
	require.Len(s.t, s.warnings("ReclaimAgentUnitMasked"), 1)
}

// refuses starts an installer, and checks its message, its event, and that the host is unchanged.
func (s *environment) refuses(message, reason string) *pod {
	s.t.Helper()
	before := s.files()
	p := s.start(image)
	p.awaitRefusal(message)
	s.awaitWarning(reason)
	s.awaitFiles(before)
	require.Equal(s.t, "inactive", s.show("ActiveState"))
	return p
}

func (s *environment) awaitWarning(reason string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return len(s.warnings(reason)) == 1 }, waitTimeout, poll, "%s", later(s.journal))
}
