package hostscripts

import (
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	clustersNetworks = "var/lib/5spot-host/private/etc/cni/net.d/"
	kubeletConfig    = "run/k0s/kubelet/config.yaml"
)

// newFirewalledHost returns a workstation whose nft writes the rules into the file "loaded".
func newFirewalledHost(t *testing.T, path string) *host {
	t.Helper()
	h := newWorkstation(t, path)
	h.program(t, "nft", `case $* in "-f "*) cat >loaded ;; esac`)
	return h
}

// protectFor runs that many rounds of the service, and returns its output.
func (h *host) protectFor(t *testing.T, rounds int) string {
	t.Helper()
	h.touch(t, "rounds")
	h.program(t, "sleep", `echo >>rounds; [ "$(wc -l <rounds)" -le `+strconv.Itoa(rounds)+` ]`)
	_, output := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", "repeat", h.root)
	return output
}

func TestProtect_FullUsesOnlyCNIFilesOfTheJoin(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newFirewalledHost(t, path)
		h.touch(t, "etc/cni/net.d/87-podman-bridge.conflist", "opt/cni/bin/bridge")
		h.lend(t, Join{Isolation: "Full", Files: []string{"/etc/cni/net.d/20-uploaded.conf"}})
		// Like one of preK0sCommands. The loop ends when the clock of the file system has advanced.
		h.sh(t, "-c", `cd "$0"; until touch "$1" && [ "$1" -nt var/lib/5spot-host/settings ]; do :; done`, h.root, "etc/cni/net.d/30-command.conf")
		h.protect(t, "once")
		h.touch(t, "etc/cni/net.d/00-late.conflist")
		h.protect(t, "once")
		_, names := h.sh(t, "-c", `ls "$0"`, h.root+"/"+clustersNetworks)
		require.Equal(t, "20-uploaded.conf\n30-command.conf\n", names)
		require.True(t, h.has("var/lib/5spot-host/private/opt/cni/bin/bridge"))
	})
}

func TestProtect_FullUsesCNIFileWithOldTime(t *testing.T) {
	t.Parallel()
	h := newFirewalledHost(t, os.Getenv("PATH"))
	h.lend(t, Join{Isolation: "Full"})
	h.touch(t, "etc/cni/net.d/30-unpacked.conf")
	h.sh(t, "-c", `cd "$0"; until touch "$1" && [ "$1" -nt var/lib/5spot-host/settings ]; do :; done; touch -t 200001010000 "$1"`,
		h.root, "etc/cni/net.d/30-unpacked.conf")
	h.protect(t, "once")
	require.True(t, h.has(clustersNetworks+"30-unpacked.conf"))
}

func TestProtect_ReportsNetworkOutsideFirewallOnce(t *testing.T) {
	t.Parallel()
	h := newFirewalledHost(t, os.Getenv("PATH"))
	h.lend(t, Join{Isolation: "Full"})
	h.write(t, clustersNetworks+"10-kuberouter.conflist", `{"plugins":[{"bridge":"kube-bridge"}]}`)
	require.NotContains(t, h.protectFor(t, 1), "does not hold")
	h.write(t, clustersNetworks+"05-cilium.conflist", `{"plugins":[{"type":"cilium-cni"}]}`)
	output := h.protectFor(t, 2)
	require.Equal(t, 1, strings.Count(output, "Full does not hold"), output)
	require.Contains(t, output, "from the network in 05-cilium.conflist\n")
}

func TestProtect_ShowsPluginsToHostUntilKubeRouterIsKnown(t *testing.T) {
	long(t)
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.program(t, "nft", "")
	h.logged(t, "mount", `echo "$5 $6 $2 $4" >proc/mounts`)
	h.logged(t, "umount", "rm proc/mounts")
	before := h.tree(t)
	for _, end := range []func(){
		func() { h.cleanUp(t, "ws-1") },
		func() { h.touch(t, clustersNetworks+"10-kuberouter.conflist"); h.protect(t, "once") },
	} {
		h.lend(t, Join{})
		h.touch(t, "calls")
		h.protect(t, "once")
		h.protect(t, "once")
		require.Equal(t, 1, strings.Count(h.read(t, "calls"), "mount -t overlay"))
		end()
		require.False(t, h.has("proc/mounts") || h.has("opt/cni/.5spot"))
	}
	h.lend(t, Join{Isolation: "Full"})
	h.protect(t, "once")
	require.False(t, h.has("proc/mounts"))
	h.cleanUp(t, "ws-1")
	require.Equal(t, before, h.tree(t))
}

func TestProtect_OpensNameServersOfKubelet(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const port = " meta l4proto { 6, 17 } th dport 53 accept\n"
		h := newFirewalledHost(t, path)
		h.write(t, "etc/resolv.conf", "nameserver 127.0.0.53\n")
		h.write(t, "run/upstream.conf", "#nameserver 10.0.0.1\nnameserver\t10.8.0.1\r\nnameserver 10.8.0.256\nnameserver fe80::1%eth0\n"+
			"nameserver fd00::53 # VPN\nnameserver 1.1.1.1;flush\n")
		h.lend(t, Join{Isolation: "Full"})
		h.write(t, kubeletConfig, "resolvConf: /run/upstream.conf\n")
		h.protect(t, "once")
		require.Equal(t, 2, strings.Count(h.read(t, "loaded"), "ip daddr 10.8.0.1"+port+"ip6 daddr fd00::53"+port), "one for each chain")
		require.Equal(t, 5, strings.Count(h.read(t, "loaded"), port), "the fifth is for NodeLocal DNSCache")
	})
}

func TestProtect_TakesKubeletPortFromWorkerProfile(t *testing.T) {
	t.Parallel()
	h := newFirewalledHost(t, os.Getenv("PATH"))
	h.write(t, "proc/net/tcp", "0: 00000000:280A 00000000:0000 0A 0\n") // the owner uses 10250
	h.lend(t, Join{Isolation: "Full", KubeletPort: "10250", PortInProfile: true})
	h.write(t, kubeletConfig, "healthzPort: 1\nport: 10260\n")
	h.protect(t, "once")
	require.Contains(t, h.read(t, "loaded"), "tcp dport 10260 accept")
	require.NotContains(t, h.read(t, "loaded"), "10250")
}

func TestProtect_KeepsSysctlOfUsersCommands(t *testing.T) {
	t.Parallel()
	const delay, oops = "proc/sys/kernel/panic", "proc/sys/kernel/panic_on_oops"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, delay, "0\n")
	h.write(t, oops, "0\n")
	h.lend(t, Join{})
	h.write(t, delay, "10\n") // preK0sCommands
	h.protect(t, "once")
	h.write(t, oops, "1\n") // the kubelet
	h.protect(t, "once")
	require.Equal(t, "10\n0\n", h.read(t, delay)+h.read(t, oops))
	h.cleanUp(t, "ws-1")
	require.Equal(t, "0\n", h.read(t, delay))
}

func TestProtect_LetsK0sStartOnlyWithProtectionAndWithoutOldCgroups(t *testing.T) {
	t.Parallel()
	const pods = "sys/fs/cgroup/kubepods.slice/kubepods"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{Idle: true})
	h.touch(t, pods+"/pod1/dying")
	h.program(t, "sleep", "rm "+pods+"/pod1/dying")
	h.protect(t, "before-k0s")
	require.False(t, h.has(pods))

	h.program(t, "systemctl", "exit 3")
	status, _ := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", "before-k0s", h.root)
	require.NotZero(t, status)
}
