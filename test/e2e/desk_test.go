package e2e

import (
	"encoding/json"
	"strconv"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// These steps of TestWorkstation_IsLeftAsFound use the session that owner.sh has opened. The SSH
// logins of the test and of k0smotron are remote sessions of root.

const logind = "org.freedesktop.login1"

// setLocked does what the screen lockers of GNOME and KDE do.
func (s *environment) setLocked(locked bool) {
	s.Helper()
	s.onHost("sh", "-c", `id=$(loginctl show-user daemon -P Display | sed 's/^[0-9]/_3&/')
busctl --timeout=600 call $0 /org/freedesktop/login1/session/$id $0.Session SetLockedHint b $1`, logind, strconv.FormatBool(locked))
}

// suspend sends the request of a desktop that has been idle.
func (s *environment) suspend() (string, error) {
	return s.host.Output("busctl", "--timeout=600", "call", logind, "/org/freedesktop/login1", logind+".Manager", "Suspend", "b", "false")
}

func (s *environment) awaitInhibited(want string) {
	s.Helper()
	s.await("logind blocks "+want, func() bool {
		return s.onHost("busctl", "--timeout=600", "get-property", logind, "/org/freedesktop/login1", logind+".Manager", "BlockInhibited") == "s "+want
	})
}

func (s *environment) maySuspend() {
	s.Helper()
	s.awaitInhibited(`""`)
	out, err := s.suspend()
	require.NoError(s, err, out)
}

func (s *environment) staysAwake() {
	s.Helper()
	s.awaitInhibited(`"sleep"`)
	out, err := s.suspend()
	require.Error(s, err)
	require.Regexp(s, "Access denied|inhibitor", out)
}

func (s *environment) leavesAnIDEAtALockedDesk() {
	s.onHost("systemd-run", "--unit=ide", "--service-type=notify", "--property=NotifyAccess=all", "--property=TimeoutStartSec=infinity",
		"/opt/test/ide.sh", "/root/java")
	s.setLocked(true)
	s.maySuspend()
}

func (s *environment) toleratesAHelper() {
	s.onHost("systemctl", "kill", "--kill-whom=main", "--signal=USR1", "ide")
	s.await("the agent has seen the helper", func() bool {
		var record watch.Record
		require.False(s, s.requested())
		require.NoError(s, json.Unmarshal([]byte(s.onHost("cat", "/run/5spot-reclaim-agent/record.json")), &record))
		return len(record.Tolerated) == 2
	})
	s.onHost("systemctl", "restart", agentUnit)
	s.await("the agent is armed", s.armed)
}

func (s *environment) leavesOnUnlock() {
	require.False(s, s.requested())
	s.setLocked(false)
	s.await("the Node is gone", func() bool { return s.node() == nil && s.machine().Status.Reclaim != nil })
	require.Equal(s, reclaim.ReasonUnlocked, s.machine().Status.Reclaim.Reason)
}
