package hostscripts

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStart_ExitStatusIsCauseOfFailure(t *testing.T) {
	t.Parallel()
	long(t)
	const (
		unit  = "echo ExecStart=k0s --labels=k0smotron.io/machine-name=ws-1 >etc/systemd/system/k0sworker.service;"
		token = "echo '  server: https://192.0.2.1' | gzip | base64 >etc/k0s.token;"
		v2    = "mkdir -p sys/fs/cgroup; touch sys/fs/cgroup/cgroup.controllers;"
	)
	for name, test := range map[string]struct {
		command, prepare, curl, state string
		status                        int
	}{
		"no route to the download": {DownloadCommand, "", "echo 0.000000; exit 28", "", StatusNoDownload},
		"a slow download":          {DownloadCommand, "", "echo 0.000200; exit 28", "", 0},
		"no need to download":      {DownloadCommand, "install /bin/true k0s", "exit 6", "", 0},
		"cgroup v1":                {StartedCommand, unit, "", "auto-restart", StatusCgroupV1},
		"k0s exits":                {StartedCommand, unit + v2, "", "auto-restart", StatusK0sExits},
		"k0s exits only once":      {StartedCommand, unit + v2, "", "$(if [ -e $0.ran ]; then echo running; else echo auto-restart; fi)", 0},
		"no API server":            {StartedCommand, unit + token, "exit 7", "running", StatusNoAPIServer},
		"a slow k0s":               {StartedCommand, unit + token, "", "running", 0},
		"k0s has a proxy":          {StartedCommand, unit + token + "mkdir -p var/lib/k0s; echo x >var/lib/k0s/kubelet.conf", "exit 7", "running", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHost(t, "/usr/bin:/bin")
			join := Join{Program: "/k0s", Download: "https://files.test/k0s"}
			status, output := h.joinAs(t, join)
			require.Zero(t, status, output)
			h.program(t, "curl", test.curl)
			h.program(t, "k0s", "rm etc/systemd/system/k0sworker.service")
			h.program(t, "systemctl", "echo SubState="+test.state)
			h.program(t, "sleep", "touch ${0%/*}/systemctl.ran")
			status, output = h.sh(t, "-ec", "cd "+h.root+"; mkdir -p etc/systemd/system; "+test.prepare)
			require.Zero(t, status, output)

			words := strings.Fields(test.command)
			status, output = h.sh(t, filepath.Join(h.root, words[1]), words[2], h.root)
			require.Equal(t, test.status, status, output)
			require.Equal(t, status == 0, h.has("var/lib/5spot-host"), "a host that fails is cleaned")
			if status == 0 {
				return
			}
			status, _ = h.joinAs(t, join)
			require.Equal(t, test.status, status, "the next attempt ends at once")
			require.False(t, h.has("etc/k0s.token"))
			h.write(t, "run/5spot-join-failed", "80 1\n")
			status, output = h.joinAs(t, join)
			require.Zero(t, status, output)
		})
	}
}

func TestStart_ProbesAPIServerFromTheNetworkOfK0s(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, "/usr/bin:/bin")
	h.write(t, ownNetworkPath, ownNetwork)
	h.lend(t, Join{})
	h.touch(t, "var/lib/k0s/kubelet.conf")
	h.sh(t, "-c", `echo '  server: https://192.0.2.1' | gzip | base64 >"$0/etc/k0s.token"`, h.root)
	h.program(t, "curl", "") // the host itself reaches the server
	h.program(t, "nsenter", "exit 7")
	status, output := h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "k0s", h.root)
	require.Equal(t, StatusNoAPIServer, status, output)
}
