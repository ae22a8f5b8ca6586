package e2e

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/vm"
)

// These steps of TestWorkstation_IsLeftAsFound use the session that owner.sh has opened. The SSH
// logins of the test and of k0smotron are remote sessions of root.

const (
	logind  = "org.freedesktop.login1"
	samples = "../../deploy/samples"
	desktop = "/opt/test/desktop.sh"
	// The states of the marker.
	markerRuns, markerEnded, markerSkipped = "active success", "inactive success", "exec-condition inactive"
)

// setLocked does what the screen lockers of GNOME and KDE do.
func (s *environment) setLocked(locked bool) { s.setHint("Locked", locked) }

func (s *environment) setHint(name string, value bool) {
	s.Helper()
	s.onHost("sh", "-c", `id=$(loginctl show-user daemon -P Display | sed 's/^[0-9]/_3&/')
busctl --timeout=600 call $0 /org/freedesktop/login1/session/$id $0.Session Set$1Hint b $2`, logind, name, strconv.FormatBool(value))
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
		return len(record.Tolerated) >= 3 // the IDE, its helper and the marker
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

func (s *environment) markerSample() v1beta1.ScheduledMachineSpec {
	var sm v1beta1.ScheduledMachine
	require.NoError(s, yaml.UnmarshalStrict([]byte(read(s, samples+"/scheduledmachine-desk.yaml")), &sm))
	return sm.Spec
}

func (s *environment) startDesktop(user, marker string) {
	s.onHost(desktop, user, "login")
	s.awaitMarker(user, marker)
}

func (s *environment) awaitMarker(user, want string) {
	s.await("the marker of "+user+" is "+want, func() bool { return s.onHost(desktop, user, "marker") == want })
}

func (s *environment) endsTheMarker() {
	s.onHost(desktop, "daemon", "logout")
	s.awaitMarker("daemon", markerEnded)
	s.onHost("sh", "-ec", `sed s/class=user/class=greeter/ /etc/pam.d/desk >/etc/pam.d/greeter
systemd-run --unit=greeter --service-type=exec --uid=bin --property=PAMName=greeter sleep infinity
rm /etc/pam.d/greeter`)
	s.startDesktop("bin", markerSkipped)
	s.onHost("sh", "-ec", "systemctl stop desktop-daemon desktop-bin; SYSTEMD_BUS_TIMEOUT=600 loginctl terminate-user bin")
}

// sleepsAgain installs the sample for logind with a shorter time. The SSH session of the test is never
// idle, so logind only acts while the test is logged out.
func (s *environment) sleepsAgain(workstation *vm.VM) {
	const idle = 5 * time.Second
	s.onHost("sh", "-ec", `mkdir /run/systemd/logind.conf.d
sed "s/^IdleActionSec=.*/IdleActionSec=$0/" /opt/test/samples/sleep-again.conf >/run/systemd/logind.conf.d/sample.conf
systemctl restart systemd-logind`, idle.String())
	s.lendAgain()
	s.setHint("Idle", true)
	s.awaitInhibited(`"sleep"`)
	before, days := workstation.Suspends(), s.machine().Spec.Schedule.DaysOfWeek
	suspends := func() bool { return workstation.Suspends() > before }
	workstation.WithoutLogin(func() {
		require.Never(s, suspends, 3*idle, time.Second, "the machine is lent")
		otherDay := strings.ToLower(time.Now().AddDate(0, 0, 3).Format("Mon"))
		s.patch(map[string]any{"schedule": map[string]any{"daysOfWeek": []string{otherDay}}})
		s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
		before = workstation.Suspends()
		s.await("logind suspends", suspends)
	})
	s.setHint("Idle", false)
	s.awaitCleanHost()
	s.patch(map[string]any{"schedule": map[string]any{"daysOfWeek": days, "enabled": false}})
}
