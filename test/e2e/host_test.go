package e2e

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/installer"
)

// onHost runs a command on the host and returns its output.
func (s *environment) onHost(command ...string) string {
	s.Helper()
	out, err := s.host.Output(command...)
	require.NoError(s, err, "%v: %s", command, out)
	return out
}

// journal returns entries of the journal, also those that journald had not written yet.
func (s *environment) journal(selection ...string) string {
	s.Helper()
	s.onHost("journalctl", "--sync")
	return s.onHost(append([]string{"journalctl"}, selection...)...)
}

// unit returns a property of a unit, or the error message if systemd does not answer.
func (s *environment) unit(name, property string) string {
	out, _ := s.host.Output("systemctl", "show", "--value", "-p", property, name)
	return out
}

// awaitCleanHost waits for the last step of the clean-up, which removes the guard.
func (s *environment) awaitCleanHost() {
	s.Helper()
	s.await("the host is clean", func() bool { return s.unit("5spot-guard", "LoadState,ActiveState") == "not-found\ninactive" })
	require.Equal(s, "not-found", s.unit("k0sworker", "LoadState"))
	require.Equal(s, "not-found", s.unit(agentUnit, "LoadState"))
	for _, path := range []string{"/var/lib/k0s", "/run/k0s", "/run/5spot-join", "/etc/k0s.token"} {
		s.onHost("test", "!", "-e", path)
	}
}

// active reports whether the agent's unit is active.
func (s *environment) active() bool { return s.unit(agentUnit, "ActiveState") == "active" }

// armed reports whether the agent is armed.
func (s *environment) armed() bool { return s.agentState().State == "armed" && s.active() }

// life identifies one run of the agent. It changes with every restart.
func (s *environment) life() string {
	return s.unit(agentUnit, "MainPID") + " since " + s.unit(agentUnit, "ActiveEnterTimestampMonotonic") + ", restarts " + s.unit(agentUnit, "NRestarts")
}

// installed reports whether there are files of the agent on the host.
func (s *environment) installed() bool {
	_, err := os.Lstat(s.container.Path(installer.RecordPath))
	return err == nil
}

// runs reports whether a process with that command name runs on the host, in a pod or not.
func (s *environment) runs(comm string) bool { return s.count(comm) > 0 }

// count returns the number of living processes with that command name on the host. It does not use
// a program such as pgrep, whose arguments would match.
func (s *environment) count(comm string) int {
	files, _ := filepath.Glob(s.container.Path("/proc/[0-9]*/stat"))
	found := 0
	for _, file := range files {
		stat, _ := os.ReadFile(file) // empty if the process has ended
		if _, state, named := strings.Cut(string(stat), " ("+comm+") "); named && state[0] != 'Z' {
			found++
		}
	}
	return found
}
