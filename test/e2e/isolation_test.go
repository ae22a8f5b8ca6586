package e2e

import (
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

// Servers that workstation/owner.sh starts.
const (
	inTheLAN  = "192.0.2.1/80"
	inTheVPN  = "198.51.100.1/80"
	inIPsec   = "198.18.0.1/80"
	inAVM     = "203.0.113.2/80"
	onTheHost = "192.0.2.2/3000"
	// inAContainer is a published port of the host.
	inAContainer = "192.0.2.2/3001"
)

// podLogs is where the host has the cluster's /var/log/pods.
const podLogs = "/var/lib/5spot-host/private/var/log/pods/"

// answers reports whether a server answers a network namespace, or the host for "".
func (s *environment) answers(namespace, server, seconds string) bool {
	command := []string{"timeout", seconds, "bash", "-c", "cat </dev/tcp/" + server}
	if namespace != "" {
		command = append([]string{"nsenter", "--net=" + namespace}, command...)
	}
	out, _ := s.host.Output(command...)
	return out == "ok"
}

func (s *environment) isIsolated() {
	s.applyShellPod("curious", `cd /host && ls etc/passwd && ! ls home/ada && ! ls root/jav? && ! ls tmp/ssh-agent && ! touch home/lost &&
echo collected && until grep collected var/log/pods/default_curious_*/app/0.log; do sleep 1; done && ! ls var/log/pods/default_own_1`)
	s.await("the pod has ended", func() bool {
		phase := s.podStatus("curious").Phase
		return phase == corev1.PodSucceeded || phase == corev1.PodFailed
	})
	require.Equal(s, corev1.PodSucceeded, s.podStatus("curious").Phase, s.onHost("sh", "-c", "cat "+podLogs+"default_curious_*/*/*.log"))
	require.Equal(s, "default_own_1", s.onHost("ls", "/var/log/pods"))
	require.Empty(s, s.onHost("ls", "/var/log/containers"))
	require.Contains(s, s.onHost("ls", podLogs+"../containers"), "curious_default_app")
	require.Equal(s, "of the owner", s.onHost("cat", "/opt/cni/bin/bridge"))
	require.Equal(s, "10-kuberouter.conflist", s.onHost("ls", "/var/lib/5spot-host/private/etc/cni/net.d"))
	require.NotRegexp(s, "k0s|cni-test", s.onHost("cat", "/proc/mounts"))

	pod := "/proc/" + s.unit("k0sworker", "MainPID") + "/root/run/netns/cni-test"
	s.onHost("nft", "flush", "table", "inet", "fivespot")
	require.True(s, s.answers(pod, inIPsec, "60"), "without the rules")
	s.onHost("nft", "delete", "table", "inet", "fivespot")
	s.await("the rules are loaded again", func() bool {
		_, err := s.host.Output("nft", "list", "table", "inet", "fivespot")
		return err == nil
	})
	require.True(s, s.answers(pod, inTheLAN, "60"))
	for _, server := range []string{inTheVPN, inIPsec, inAVM, onTheHost, inAContainer} {
		require.True(s, s.answers("", server, "60"), server)
		require.False(s, s.answers(pod, server, "3"), server)
	}
}

func (s *environment) keepsTheOwnersNetworks() {
	require.True(s, s.answers("/run/netns/vm1", inAVM, "60"))
	s.await("port 8080 is free", func() bool { return s.onHost("ss", "-Hltn", "sport = :8080") == "" })
	require.Contains(s, s.journal("-t", "5spot-protect"), "Closing port 8080")
	s.await("an oops does not reboot the host", func() bool { return s.onHost("sysctl", "-n", "kernel.panic_on_oops") == "0" })
	require.Equal(s, "2", s.onHost("sysctl", "-n", "net.ipv6.conf.lan.accept_ra"))
}

func (s *environment) restartsTheProtection() {
	k0s := s.unit("k0sworker", "MainPID")
	s.onHost("systemctl", "restart", "5spot-protect")
	s.onHost("systemctl", "kill", "5spot-protect")
	s.await("the service is back", func() bool {
		return s.unit("5spot-protect", "NRestarts") != "0" && s.unit("5spot-protect", "ActiveState") == "active"
	})
	require.Equal(s, "1", s.unit("5spot-protect", "NRestarts"))
	require.Equal(s, k0s, s.unit("k0sworker", "MainPID"))
}

// runsAHelperOnTheHost does what two init containers of Cilium do, and ends the loan.
func (s *environment) runsAHelperOnTheHost() {
	s.onHost("sh", "-c", "echo of the owner >/opt/cni/bin/bridge")
	s.onHost("nsenter", "--target", s.unit("k0sworker", "MainPID"), "--mount", "sh", "-ec",
		`cd /opt/cni/bin; cp /bin/true helper; cp helper bridge; nsenter --mount=/proc/1/ns/mnt "$PWD/helper"`)
	s.await("the agent is armed", s.armed)
	s.onHost("systemctl", "start", "owner")
	s.awaitCleanHost()
	require.Equal(s, "bin\nbridge\nof the owner", s.onHost("sh", "-c", "cd /opt/cni; ls -A; ls -A bin; cat bin/bridge"))
}
