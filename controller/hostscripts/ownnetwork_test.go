package hostscripts

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	ownNetworkPath = "etc/systemd/system/k0sworker.service.d/20-network.conf"
	ownNetwork     = "[Service]\nNetworkNamespacePath=/run/netns/cluster\n"
)

func TestOwnNetwork_LeavesNetworkOfHostAlone(t *testing.T) {
	t.Parallel()
	const (
		forwarding, advertisements = "proc/sys/net/ipv4/conf/all/forwarding", "proc/sys/net/ipv6/conf/eth0/accept_ra"
		multipath, reboot          = "proc/sys/net/mptcp/enabled", "proc/sys/kernel/panic"
	)
	h := newWorkstation(t, os.Getenv("PATH"))
	for path, content := range map[string]string{
		ownNetworkPath: ownNetwork, forwarding: "0\n", advertisements: "1\n", multipath: "1\n", reboot: "0\n",
		"etc/ufw/ufw.conf": "ENABLED=yes\n", "proc/net/tcp": "0: 00000000:280A 00000000:0000 0A 0\n",
	} {
		h.write(t, path, content)
	}
	h.logged(t, "nft", `[ "$1" != -c ] || exit 0; `+nftWithNativeChain("ip"))
	for _, program := range []string{"ip", "iptables", "ip6tables", "xtables-nft-multi", "ipset", "ss", "rmmod"} {
		h.logged(t, program, "")
	}
	status, output := h.joinAs(t, Join{Isolation: "Full", KubeletPort: "10250"})
	require.Zero(t, status, output)
	require.Empty(t, output, "his firewall and his ports do not matter")
	h.install(t)
	h.touch(t, "calls", "sys/class/net/kube-bridge/type")
	h.write(t, clustersNetworks+"05-cilium.conflist", "{}")
	h.protect(t, "once")
	require.Empty(t, h.protectFor(t, 1))
	require.Equal(t, "1\n1\n", h.read(t, advertisements)+h.read(t, multipath))

	h.write(t, forwarding, "1\n") // by the owner
	h.write(t, reboot, "10\n")    // by the kubelet
	h.cleanUp(t, "ws-1")
	require.Equal(t, "1\n0\n", h.read(t, forwarding)+h.read(t, reboot))
	require.Contains(t, h.read(t, "calls"), "rmmod br_netfilter")
	calls := regexp.MustCompile(`(?m)^(nft|ip|xtables|ss).*`).FindAllString(h.read(t, "calls"), -1)
	require.Equal(t, []string{"iptables --wait -S"}, calls, "it only looks for a Docker network that needs br_netfilter")
}

func TestOwnNetwork_IsNotAssumedWhereSystemdIgnoresIt(t *testing.T) {
	t.Parallel()
	h := newFirewalledHost(t, os.Getenv("PATH"))
	h.write(t, ownNetworkPath, ownNetwork)
	h.program(t, "systemctl", "echo systemd 241")
	h.lend(t, Join{Isolation: "Full"})
	h.protect(t, "once")
	require.Contains(t, h.read(t, "loaded"), "table inet fivespot")
}
