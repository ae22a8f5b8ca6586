package agent

import (
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// pod is a running installer. systemd runs it with the restrictions of a pod.
type pod struct {
	*environment
	unit string
}

// start runs an image of the installer.
func (s *environment) start(image string) *pod {
	s.t.Helper()
	server, err := url.Parse(s.cp.Config.Host)
	require.NoError(s.t, err)
	p := &pod{environment: s, unit: fmt.Sprintf("pod-%d", time.Now().UnixNano())}
	args := []string{"systemd-run", "--quiet", "--unit=" + p.unit, "-p", "CapabilityBoundingSet=", "-p", "NoNewPrivileges=yes",
		"-p", "ProtectSystem=strict", "-p", "PrivateDevices=yes", "-p", "TimeoutStopSec=30", "-p",
		"ReadWritePaths=/usr/local/bin /etc/systemd/system /etc/5spot /var/lib/5spot-reclaim-agent /run/systemd", "-p", "RuntimeDirectory=5spot-installer"}
	args = append(args, "-E", "KUBERNETES_SERVICE_HOST="+server.Hostname(), "-E", "KUBERNETES_SERVICE_PORT="+server.Port(),
		"-E", "NODE_NAME="+nodeName, "-E", "POD_NAMESPACE="+reclaim.Namespace)
	s.host.Run(append(args, image, "sync")...)
	s.t.Cleanup(func() { p.stop() })
	return p
}

// stop sends SIGTERM and waits, as when a pod is deleted.
func (p *pod) stop() { _ = p.host.Enter("systemctl", "stop", p.unit).Run() }

// kill ends the pod immediately, if it still runs.
func (p *pod) kill() {
	_ = p.host.Enter("systemctl", "kill", "--signal=KILL", p.unit).Run()
	p.stop()
	_ = p.host.Enter("systemctl", "reset-failed", p.unit).Run()
}

// probe runs the readiness probe, and returns its error.
func (p *pod) probe() string {
	out, err := p.host.Enter(image, "sync", "--ready").CombinedOutput()
	if err == nil {
		return ""
	}
	return strings.TrimSpace(strings.TrimPrefix(string(out), "5spot-reclaim-agent: "))
}

func (p *pod) awaitReady() {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return p.probe() == "" }, waitTimeout, poll, "last error: %s\n%s", later(p.probe), later(p.journal))
}

// awaitRefusal waits until the readiness probe fails with this text.
func (p *pod) awaitRefusal(text string) {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return strings.Contains(p.probe(), text) }, waitTimeout, poll, "want %q, last error: %s\n%s",
		text, later(p.probe), later(p.journal))
}

// killWhen kills the installer when a condition is met. It does not use systemctl, which is too
// slow. causes are called after the PID is known, because a removal is fast.
func (p *pod) killWhen(so func() bool, causes ...func()) {
	p.t.Helper()
	pid := p.pid()
	for _, cause := range causes {
		cause()
	}
	require.Eventually(p.t, so, waitTimeout, time.Millisecond, "%s", later(p.journal))
	require.NoError(p.t, syscall.Kill(pid, syscall.SIGKILL))
	p.kill()
}

// pid returns the PID of the installer on this machine. Its parent is the host's systemd.
func (p *pod) pid() (pid int) {
	p.t.Helper()
	leader := strconv.Itoa(p.host.Leader())
	require.Eventually(p.t, func() bool {
		children, _ := os.ReadFile("/proc/" + leader + "/task/" + leader + "/children")
		for child := range strings.FieldsSeq(string(children)) {
			argv, _ := os.ReadFile("/proc/" + child + "/cmdline")
			if string(argv) == image+"\x00sync\x00" {
				pid, _ = strconv.Atoi(child)
				return true
			}
		}
		return false
	}, waitTimeout, time.Millisecond, "the installer does not run\n%s", later(p.journal))
	return pid
}
