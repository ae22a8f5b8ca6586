package agent

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/systemd"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

func testUnit(t *testing.T, cp *controlplane.ControlPlane, binary string) {
	program := startWaiting(t, owner(99))
	m := startManager(t, binary)

	t.Log("The unit is active without a Node")
	write(t, m.path("etc/elsewhere/reclaim.toml"), "match_commands = ['java']\n")
	require.NoError(t, os.Symlink("elsewhere/reclaim.toml", m.path("etc/reclaim.toml")))
	m.must("start", unit) // returns after READY=1
	m.awaitStatus("standby: no usable credential: no kubeconfig at /run/5spot/kubelet.conf")

	t.Log("It reloads a file behind a link to another directory, for which inotify has no event")
	write(t, m.path("etc/elsewhere/reclaim.toml"), "match_commands = ['/usr/bin/java']\n")
	m.must("reload", unit)
	m.awaitStatus("configuration refused: /run/5spot/reclaim.toml:1: match_commands")
	require.Equal(t, "active", m.show("ActiveState"))
	require.Equal(t, "0", m.show("NRestarts"))

	t.Log("The watchdog restarts an agent that hangs")
	before, _ := strconv.Atoi(m.show("MainPID"))
	require.Positive(t, before)
	m.avoidUserNamespace(before)
	require.NoError(t, syscall.Kill(before, syscall.SIGSTOP))
	w, err := workstation.New(cp, "unit", m.path("etc"))
	require.NoError(t, err)
	require.NoError(t, w.Match("unit-owner"))
	_, err = w.Register(t.Context())
	require.NoError(t, err)
	m.awaitStatus("armed: 1 commands, 0 argument substrings; " + connector + "; Node unit")
	require.Equal(t, "1", m.show("NRestarts"))

	t.Log("The unit's restrictions do not keep the kernel's process events from the agent")
	program.matchByEvent(t, w, fmt.Sprintf("/proc/%d/root/run/user-manager/5spot-reclaim-agent/record.json", m.PID()), m.log)
	m.awaitStatus("requested: process-match: " + program.name)

	m.must("stop", unit)
	require.Equal(t, "inactive", m.show("ActiveState"), "the unit must not fail or be killed after the timeout")
}

// manager is a running systemd with the unmodified unit of the agent.
type manager struct {
	t   *testing.T
	dir string
	*process.Process
}

func startManager(t *testing.T, binary string) *manager {
	t.Helper()
	for _, program := range []string{"/lib/systemd/systemd", "/usr/bin/unshare", "/usr/bin/nsenter"} {
		if _, err := os.Stat(program); err != nil {
			controlplane.Unavailable(t, program+" is not installed (Debian packages systemd, util-linux)")
		}
	}
	m := &manager{t: t, dir: t.TempDir()}
	write(t, m.path("units/"+unit), systemd.Unit())
	write(t, m.path("units/"+unit+".d/test.conf"), `[Service]
ExecStart=
ExecStart=/usr/local/bin/5spot-reclaim-agent run --skip-host-id-check --config /run/5spot/reclaim.toml --kubeconfig /run/5spot/kubelet.conf
StandardError=append:/run/5spot/log
`)
	write(t, m.path("etc/log"), "")
	require.NoError(t, os.Symlink(filepath.Dir(binary), m.path("bin")))
	var err error
	m.Process, err = process.Start(exec.Command("./user-manager.sh", m.dir))
	require.NoError(t, err)
	t.Cleanup(m.stop)
	require.Eventually(t, func() bool { _, err := m.systemctl("is-system-running"); return err == nil }, waitTimeout, poll, "systemd does not start: %s", later(m.Log))
	return m
}

// avoidUserNamespace keeps the next agent in this user namespace, outside of which it gets no process
// events. From version 254, systemd in user mode creates one for a unit that has any of these settings.
// The system's systemd does not. The capabilities and the filters of system calls stay in force.
func (m *manager) avoidUserNamespace(pid int) {
	m.t.Helper()
	own, err := os.Readlink("/proc/self/ns/user")
	require.NoError(m.t, err)
	ofAgent, err := os.Readlink(fmt.Sprintf("/proc/%d/ns/user", pid))
	require.NoError(m.t, err)
	if ofAgent == own {
		return
	}
	m.t.Log("systemd has put the agent into a user namespace, so the test continues without the unit's mounts")
	settings := strings.Fields(`[Service] ProtectSystem=no ProtectHome=no PrivateTmp=no PrivateDevices=no ProtectClock=no ProtectControlGroups=no
		ProtectHostname=no ProtectKernelLogs=no ProtectKernelModules=no ProtectKernelTunables=no NoExecPaths= ExecPaths=`)
	write(m.t, m.path("units/"+unit+".d/user-namespace.conf"), strings.Join(settings, "\n")+"\n")
	m.must("daemon-reload")
}

func (m *manager) path(name string) string { return filepath.Join(m.dir, name) }

// systemctl runs systemctl in the namespaces of the manager.
func (m *manager) systemctl(args ...string) (string, error) {
	inside := []string{"-t", strconv.Itoa(m.PID()), "-m", "env", "XDG_RUNTIME_DIR=/run/user-manager",
		"XDG_CONFIG_HOME=/run/user-manager/config", "systemctl", "--user"}
	out, err := exec.Command("nsenter", append(inside, args...)...).CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

func (m *manager) must(args ...string) string {
	m.t.Helper()
	out, err := m.systemctl(args...)
	require.NoError(m.t, err, "%s\n%s", out, m.log())
	return out
}

// show returns a property of the unit.
func (m *manager) show(property string) string {
	m.t.Helper()
	return m.must("show", "--value", "-p", property, unit)
}

func (m *manager) log() string {
	text, _ := os.ReadFile(m.path("etc/log"))
	return string(text)
}

func (m *manager) awaitStatus(pattern string) {
	m.t.Helper()
	want := regexp.MustCompile(pattern)
	require.Eventually(m.t, func() bool { return want.MatchString(m.show("StatusText")) }, waitTimeout, poll,
		"want %q in the status; the log:\n%s", pattern, later(m.log))
}

// stop ends the manager and removes its cgroups.
func (m *manager) stop() {
	_, _ = m.systemctl("stop", unit)
	m.End(syscall.Signal(34 + 24)) // SIGRTMIN+24: exit
	for _, root := range []string{"", "unified", "systemd"} {
		top := filepath.Join("/sys/fs/cgroup", root, fmt.Sprintf("5spot-test-%d", m.PID()))
		_ = exec.Command("find", top, "-depth", "-type", "d", "-exec", "rmdir", "{}", ";").Run()
	}
}
