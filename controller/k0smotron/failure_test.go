package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExplainFailure(t *testing.T) {
	const exited = "failed to run command: ssh session wait: Process exited with status "
	for message, want := range map[string]string{
		exited + "80":  "k0s cannot be downloaded",
		exited + "6":   "Correct downloadURL",
		exited + "22":  "version in spec.bootstrapSpec.spec is a k0s release. Correct downloadURL",
		exited + "23":  "cannot be downloaded: a command ended with curl's status 23",
		exited + "127": "k0s is probably missing",
		exited + "81":  "k0s exits at its start. On the host",
		exited + "82":  "cgroup v1",
		exited + "83":  "does not reach the API server",
		exited + "84":  "no address of its own",
		exited + "85":  "no dedicated IP: no DHCP server",
		exited + "86":  "busybox",
		exited + "87":  "Ethernet cable",
		exited + "88":  "no router",
		exited + "89":  "no name server",
		exited + "90":  "systemd 242",
		exited + "91":  "macvlan",
		exited + "1":   "ended with status 1.",
		"failed to connect to host: ssh: handshake failed: ssh: unable to authenticate": "cannot log in",
		"failed to connect to host: dial tcp 192.0.2.1:22: connection timed out":        "Open the SSH port",
		"bootstrap sentinel file not found":                                             "kubectl -n team-a get remotemachine",
	} {
		require.Contains(t, ExplainFailure("team-a", "failed to provision RemoteMachine: "+message), want)
	}
}

func TestDownloadOf(t *testing.T) {
	require.Equal(t, "https://get.k0s.sh", downloadOf(map[string]any{}))
	require.Empty(t, downloadOf(map[string]any{"preInstalledK0s": true}))
	for given, want := range map[string]string{"http://a:8000/k0s": "http://a:8000/k0s", "https://$(hostname)/k0s": "", "oci://a/k0s": ""} {
		require.Equal(t, want, downloadOf(map[string]any{"downloadURL": given}))
	}
}
