package hostscripts

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Servers of the cluster in testdata/forwarding.sh: a local pod, and Services with local and remote pods.
const (
	localPod = " 10.244.0.2:80 [fd00:244::2]:80"
	services = " 10.96.0.1:80 10.96.0.2:80 [fd00:96::2]:80"
)

func withServices(hasOwner bool) Join {
	return Join{HasOwner: hasOwner, Isolation: "Full", PodNetwork: PodNetwork{ServiceCIDRs: "10.96.0.0/12,fd00:96::/108"}}
}

// The hosts of these tests forward before the join, so that only the chain from_owner drops packets.
func newRouter(t *testing.T, join Join) *host {
	t.Helper()
	return newHostWithRealIptables(t, join, "ipv4/conf/all", "ipv6/conf/all")
}

func TestFull_KeepsOwnersNetworksFromPodsAndServices(t *testing.T) {
	t.Parallel()
	require.Empty(t, newRouter(t, withServices(true)).inOffice(t, withForwarding+`dual_stack
plug_card guest ve-guest 10.0.3
for network in container peer; do open $network`+localPod+services+`; done
open guest 10.244.0.2:80 10.96.0.1:80
protect check; protect once
for network in container peer; do closed $network`+localPod+services+`; done
closed guest 10.244.0.2:80 10.96.0.1:80
open host`+localPod+` 10.96.0.1:80
open office [fd00:244::2]:80 [fd00:96::2]:80
open container 192.0.2.1:80 [2001:db8::1]:80`+clusterWorks))
}

// VXLAN-GPE stands in for WireGuard and IP-in-IP, which are neither Ethernet nor TUN, but which more kernels lack.
func TestFull_KeepsEachTunnelButKubeRoutersFromPods(t *testing.T) {
	t.Parallel()
	for link, verdict := range map[string]string{"wg1": "closed", "tun-0123456789a": "open"} {
		t.Run(link, func(t *testing.T) {
			t.Parallel()
			require.Empty(t, newRouter(t, withServices(true)).inOffice(t, withForwarding+"link="+link+`
attach far office lan 192.0.2.50 192.0.2.1
for side in host far; do at $side ip link add $link up type vxlan external gpe dstport 4790; done
at far ip address add 10.9.0.2/32 dev $link
at far ip route add 10.244.0.2 encap ip id 1 dst 192.0.2.20 dev $link src 10.9.0.2
ip route add 10.9.0.2 encap ip id 1 dst 192.0.2.50 dev $link
open far 10.244.0.2:80
protect once
`+verdict+" far 10.244.0.2:80"))
		})
	}
}

func TestFull_LeavesOtherDestinationsToOwnersNetworks(t *testing.T) {
	t.Parallel()
	// The Service range also has a server of the office, and an address of the host with a published port.
	const others = " 192.0.2.20:30049 192.0.2.200:80 10.100.0.5:80 [fd00:96::5]:80"
	require.Empty(t, newRouter(t, withServices(true)).inOffice(t, withForwarding+`
nft add rule ip cluster services ip daddr 192.0.2.200 dnat to 10.244.0.2
office ip address add 10.100.0.5/32 dev lan
office ip address add fd00:96::5/128 dev lan nodad
ip route add fd00:96::5 via 2001:db8::1
ip address add 10.100.0.20/32 dev wg0
protect once
open container`+others+`
open peer 10.100.0.20:8080`+others))
}

func TestFull_ExemptsNetworksThatMayHaveOtherNodes(t *testing.T) {
	t.Parallel()
	for name, steps := range map[string]string{
		"the default route":           "ip route replace default dev wg0",
		"the route to the API server": `echo api 10.8.0.2 >>"$record/data"`,
		"the Node's address":          "kube_router wg0",
		"its IPv6 address":            `kube_router wg0; iptables -F FORWARD`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Empty(t, newRouter(t, withServices(true)).inOffice(t, withForwarding+"dual_stack; "+steps+`
protect once
open peer`+localPod+`
closed container`+localPod))
		})
	}
}

func TestFull_LeavesClusterOpenOnAServer(t *testing.T) {
	t.Parallel()
	require.Empty(t, newRouter(t, withServices(false)).inOffice(t, withForwarding+"dual_stack; protect once; open peer"+localPod+services))
}

func TestFull_LeavesServicesToPodsOfASecondNetwork(t *testing.T) {
	t.Parallel()
	h := newRouter(t, withServices(true))
	h.write(t, clustersNetworks+"05-pods.conflist", `{"plugins":[{"bridge":"docker0"}]}`)
	require.Empty(t, h.inOffice(t, withForwarding+"dual_stack; protect once; open container"+services))
}

func TestFull_ClosesOnlyPodsIfServiceRangeIsUnknown(t *testing.T) {
	t.Parallel()
	require.Empty(t, newRouter(t, Join{HasOwner: true, Isolation: "Full"}).inOffice(t, withForwarding+`dual_stack; protect once
closed container`+localPod+`
open container`+services))
}

func TestFull_LetsNameServerOfVPNAnswerPods(t *testing.T) {
	t.Parallel()
	h := newRouter(t, withServices(true))
	h.write(t, "etc/resolv.conf", "nameserver 10.8.0.2\n")
	require.Empty(t, h.inOffice(t, withForwarding+"at peer busybox httpd -p 53 -h /run/www; protect once; open pod 10.8.0.2:53"))
}
