package hostscripts

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Commands of testdata/networks.sh, which print what is not as expected.
const (
	withNetworks = ". testdata/networks.sh\n"
	// clusterWorks has connections to pods, Services and Nodes, and from another Node.
	clusterWorks = `
open pod 192.0.2.1:80 10.244.0.3:2049 10.244.1.2:2049 10.96.0.1:2049 10.96.0.2:2049
open remote 10.244.0.2:80 10.244.0.2:2049
open node 10.244.0.2:2049
`
)

// newHostWithRealFirewall returns a lent host whose scripts use the real nft and ip. Those of its
// settings for forwarding that were on before the join are in forwarding.
func newHostWithRealFirewall(t *testing.T, join Join, forwarding ...string) *host {
	t.Helper()
	long(t)
	h := newWorkstation(t, os.Getenv("PATH")+":/usr/sbin:/sbin")
	h.program(t, "modprobe", "exit 1")
	h.program(t, "nft", "")
	h.write(t, "sys/class/net/br0/type", "1\n")
	for _, setting := range forwarding {
		h.write(t, "proc/sys/net/"+setting+"/forwarding", "1\n")
	}
	h.lend(t, join)
	for _, name := range []string{"nft", "ip"} {
		h.program(t, name, "exec "+need(t, name)+` "$@"`)
	}
	return h
}

func TestFull_ClosesNFSServersOnlyToPods(t *testing.T) {
	t.Parallel()
	h := newHostWithRealFirewall(t, Join{Isolation: "Full", KubeletPort: "10250"})
	require.Equal(t, "2050", h.inOffice(t, withNetworks+`start_cluster host 192.0.2.20; start_container
echo api 192.0.2.1 >>"$record/data"
open pod 192.0.2.1:111 192.0.2.1:2049
protect check; protect once
closed pod 192.0.2.1:111 192.0.2.1:2049 192.0.2.40:2049 192.0.2.20:2049
first_datagram
open host 192.0.2.1:111 192.0.2.1:2049 10.96.0.1:2049 10.96.0.2:2049
open container 192.0.2.1:2049
open vm 192.0.2.1:2049 192.0.2.20:30049
open office 192.0.2.20:2049`+clusterWorks))
}

func TestFull_ClosesNFSServersToPodsWithADedicatedIP(t *testing.T) {
	t.Parallel()
	for isolation, want := range map[string]string{"Full": "2050", "Files": "pod reaches 192.0.2.1:2049\n2049"} {
		t.Run(isolation, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealFirewall(t, Join{Isolation: isolation, MACAddress: nodeMAC, KubeletPort: "10250"})
			require.Equal(t, want, h.inOffice(t, withNetworks+usualDHCP+`lend
echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables || true # like spare_bridges
ln -s $state/namespace /run/k0s; start_cluster k0s 192.0.2.100
open pod 192.0.2.1:2049
for start in 1 2; do cluster sh "$record/protect.sh" before-k0s "$root"; done
closed pod 192.0.2.1:2049
first_datagram
nft list tables
open k0s 192.0.2.1:111 192.0.2.1:2049 10.96.0.1:2049 10.96.0.2:2049
open office 192.0.2.100:30049`+clusterWorks))
		})
	}
}

func TestFull_ForwardsForTheLANOnlyAsBeforeTheJoin(t *testing.T) {
	t.Parallel()
	const ipv4, ipv6 = "172.17.0.2:80 ", "[2001:db8:1::2]:80 "
	for name, test := range map[string]struct {
		forwarding            []string
		network, open, closed string
	}{
		"no forwarding":     {[]string{"ipv4/conf/virbr0"}, "kube-bridge", "", ipv4 + ipv6},
		"IPv4 on an uplink": {[]string{"ipv4/conf/br0"}, "kube-bridge", ipv4, ipv6},
		"IPv6":              {[]string{"ipv6/conf/all"}, "kube-bridge", ipv6, ipv4},
		"another plugin":    {nil, "calico", ipv4 + ipv6, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealFirewall(t, Join{Isolation: "Full", KubeletPort: "10250"}, test.forwarding...)
			h.write(t, clustersNetworks+"10-pods.conflist", `{"name":"`+test.network+`"}`)
			require.Empty(t, h.inOffice(t, withNetworks+`set -f; start_cluster host 192.0.2.20; start_container; masquerade_ipv6
open office `+ipv4+ipv6+`
protect once
closed office `+test.closed+`
open office `+test.open+`192.0.2.40:80 192.0.2.20:8080 192.0.2.20:80
open container 192.0.2.1:80 [2001:db8::1]:80
open vm 192.0.2.1:80
open host 172.17.0.2:80`+clusterWorks))
		})
	}
}

func TestFull_LetsPodsQueryOnlyANodeLocalDNSCache(t *testing.T) {
	t.Parallel()
	h := newHostWithRealFirewall(t, Join{Isolation: "Full", KubeletPort: "10250"})
	require.Equal(t, "53", h.inOffice(t, withNetworks+`start_cluster host 192.0.2.20
ip link set lo up; ip address add 169.254.20.10/32 dev lo
busybox httpd -p 53 -h /run/www
nft 'table ip cache { chain in { type filter hook prerouting priority -300; ip daddr 169.254.20.10 notrack; }
  chain out { type filter hook output priority -300; ip saddr 169.254.20.10 notrack; }
  set ports { type inet_service; flags dynamic; }
  chain arrived { type filter hook input priority 300; meta l4proto udp add @ports { udp dport }; }; }'
open pod 169.254.20.10:80 192.0.2.20:53
protect once
open pod 169.254.20.10:53
closed pod 169.254.20.10:80 192.0.2.20:53 10.244.0.1:53
at pod bash -c 'echo >/dev/udp/169.254.20.10/54; echo >/dev/udp/169.254.20.10/53'
await sh -c 'nft list set ip cache ports | grep -w 53'
nft list set ip cache ports | grep -ow '5[34]'`))
}

func TestFull_KeepsTheLANOfASecondCardFromContainersAndVMs(t *testing.T) {
	t.Parallel()
	// The guest is behind an interface that is not a bridge.
	const guests = "172.17.0.2:80 10.0.3.2:80 "
	for name, test := range map[string]struct {
		device, open, closed string
		forwarding           []string
	}{
		"card":             {"eth1/device", "", guests, nil},
		"VLAN of a card":   {"eth1/lower_eth9/device", "", guests, nil},
		"bridge on a bond": {"eth1/lower_bond0/lower_eth9/device", "", guests, nil},
		"forwarded before": {"eth1/device", guests, "", []string{"ipv4/conf/eth1"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealFirewall(t, Join{Isolation: "Full", KubeletPort: "10250"}, test.forwarding...)
			h.touch(t, "sys/class/net/"+test.device+"/uevent", "sys/class/net/eth2/device/uevent", `sys/class/net/odd"name/device/uevent`)
			require.Empty(t, h.inOffice(t, withNetworks+`start_cluster host 192.0.2.20; start_container
plug_card lab eth1 198.51.100; plug_card hotspot eth2 10.42.0; plug_card guest ve-guest 10.0.3
nft 'table ip shared { chain leaving { type nat hook postrouting priority 100; ip saddr 10.42.0.0/24 masquerade; }; }'
open lab `+guests+`
protect once
closed lab `+test.closed+`
open lab `+test.open+`198.51.100.1:8080 10.244.0.2:80
open hotspot 192.0.2.1:80 198.51.100.2:80
open container 198.51.100.2:80 10.0.3.2:80
open vm 192.0.2.1:80`+clusterWorks))
		})
	}
}

// The loopback interface stands in for WireGuard, which is not Ethernet either, but needs a module.
func TestFull_LetsAHotspotReachTheVPN(t *testing.T) {
	t.Parallel()
	if err := unix.Access("/dev/net/tun", unix.R_OK|unix.W_OK); err != nil {
		lack(t, "/dev/net/tun", err)
	}
	h := newHostWithRealFirewall(t, Join{Isolation: "Full", KubeletPort: "10250"})
	h.touch(t, "sys/class/net/eth1/device/uevent")
	require.Equal(t, "2\n3\n4", h.inOffice(t, withNetworks+`start_cluster host 192.0.2.20; start_container
plug_card hotspot eth1 10.42.0
ip link set lo up; ip route add 203.0.113.2 dev lo
ip tuntap add vpn mode tap; ip link set vpn up; ip route add 203.0.113.3 dev vpn
nft 'table ip seen { set ports { type inet_service; flags dynamic; }
  chain passed { type filter hook forward priority 300; meta l4proto udp add @ports { udp dport }; }; }'
protect once
at hotspot bash -c 'for to in 172.17.0.2/1 203.0.113.2/2 203.0.113.3/3 192.0.2.1/4; do echo >/dev/udp/$to; done'
await sh -c 'nft list set ip seen ports | grep -w 4'
nft list set ip seen ports | grep -ow '[1-4]' | sort`))
}
