package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// Commands of testdata/forwarding.sh, which print what is not as expected.
const (
	withForwarding = withNetworks + ". testdata/forwarding.sh; set -f\n"
	// ownerDecides holds after like_docker and lock_in_container.
	ownerDecides = `
open container 192.0.2.1:111 [2001:db8::1]:111
closed container 192.0.2.1:80 [2001:db8::1]:80
vpn_is_closed
`
	podsWork = `
open pod 192.0.2.1:80 10.244.0.3:80 10.244.1.2:80 10.96.0.1:80 10.96.0.2:80
open remote 10.244.0.2:80
`
)

// newHostWithRealIptables returns a lent host whose scripts use the real iptables. Its uplink is br0.
func newHostWithRealIptables(t *testing.T, join Join, forwarding ...string) *host {
	t.Helper()
	need(t, "python3")
	if err := unix.Access("/dev/net/tun", unix.R_OK|unix.W_OK); err != nil {
		lack(t, "/dev/net/tun", err)
	}
	if _, err := os.Stat("/proc/sys/net/bridge"); err != nil {
		lack(t, "the module br_netfilter", err)
	}
	join.KubeletPort = "10250"
	h := newHostWithRealFirewall(t, join, forwarding...)
	h.useIptables(t, need(t, "xtables-nft-multi"))
	for _, name := range []string{"xtables-nft-multi", "xtables-legacy-multi"} {
		h.program(t, name, "exec "+need(t, name)+` "$@"`)
	}
	return h
}

func TestForwarding_OwnersRulesAndPolicyDecide(t *testing.T) {
	t.Parallel()
	const firewall = "like_docker; lock_in_container\n"
	const flush = "both -F; both -X\n"
	for name, steps := range map[string]string{
		"from the start":                 firewall + "protect once; kube_router br0",
		"Docker starts later":            "protect once; kube_router br0\n" + firewall + "protect once; kube_router br0",
		"after a flush":                  "protect once\n" + flush + firewall + "protect once; kube_router br0",
		"kube-router was first":          firewall + "kube_router br0; protect once; kube_router br0",
		"saved rules were loaded again":  firewall + "protect once; iptables-save | grep -v ^: | iptables-restore -n; protect once; kube_router br0",
		"k0s restarts":                   firewall + "protect once; kube_router br0; protect stopped; protect once; kube_router br0",
		"no default route after a boot":  "protect once\n" + flush + firewall + "ip route delete default; protect once; kube_router br0",
		"the Node is on another network": firewall + "ip route replace default dev wg0; protect once; kube_router br0; protect once",
		"and the chain is flushed": "ip route replace default dev wg0; protect once; kube_router br0; protect once\n" +
			flush + firewall + "protect once; kube_router br0",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
			require.Empty(t, h.inOffice(t, withForwarding+steps+ownerDecides+podsWork))
		})
	}
}

// This also shows that the other tests would notice a missing rule.
func TestForwarding_LeavesOtherHostsToKubeRouter(t *testing.T) {
	t.Parallel()
	for name, join := range map[string]Join{
		"server":         {},
		"dedicated IP":   {HasOwner: true, MACAddress: nodeMAC},
		"no kube-router": {HasOwner: true, SkippedChecks: []string{CheckIPv4Filter, CheckIPv6Filter}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, join)
			require.Empty(t, h.inOffice(t, withForwarding+`like_docker; lock_in_container
protect once; own_rules | grep -v physdev || true
kube_router br0; protect stopped
open container 192.0.2.1:80 [2001:db8::1]:80`))
		})
	}
}

func TestForwarding_AppliesRuleThatOwnerAppends(t *testing.T) {
	t.Parallel()
	h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
	require.Empty(t, h.inOffice(t, withForwarding+`like_docker; protect once; kube_router br0
both -A FORWARD -i wg0 -j ACCEPT; both -A FORWARD -o wg0 -j ACCEPT
protect once
open peer 192.0.2.1:80 [2001:db8::1]:80
nft --handle --stateless list ruleset >/run/before; protect once; nft --handle --stateless list ruleset | diff /run/before -
both -D FORWARD -i wg0 -j ACCEPT
protect stopped
both -A FORWARD -i wg0 -j ACCEPT
open peer 192.0.2.1:80 [2001:db8::1]:80`))
}

func TestForwarding_KeepsVMsOfBridgedUplinkDespiteFinalReject(t *testing.T) {
	t.Parallel()
	h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
	require.Empty(t, h.inOffice(t, withForwarding+`both -A FORWARD -j REJECT
closed vm 192.0.2.1:80
protect once; kube_router br0
open vm 192.0.2.1:80
open office 192.0.2.40:80
vpn_is_closed`+podsWork))
}

func TestForwarding_LeavesVMsToFirewallThatSawThemBefore(t *testing.T) {
	t.Parallel()
	h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
	h.write(t, "var/lib/5spot-host/settings", h.root+"/proc/sys/net/bridge/bridge-nf-call-iptables:1\n")
	require.Empty(t, h.inOffice(t, withForwarding+`iptables -A FORWARD -s 192.0.2.40 -p tcp --dport 80 -j REJECT
protect once; kube_router br0
open vm 192.0.2.1:111
closed vm 192.0.2.1:80`))
}

func TestForwarding_UsesIptablesOfK0sOnceItExists(t *testing.T) {
	t.Parallel()
	const stage = `bin=$root/var/lib/k0s/bin; mkdir -p "$bin"; cp "$(readlink -f "$(PATH=/usr/sbin:/sbin command -v $multi)")" "$bin/$multi"
for name in iptables ip6tables iptables-restore ip6tables-restore; do ln -s $multi "$bin/$name"; done
`
	for name, steps := range map[string]string{
		"the host's cannot read the chain": `like_docker; lock_in_container
for name in iptables ip6tables; do echo 'exit 1' >"$root/usr/local/bin/$name"; done
protect once; multi=xtables-nft-multi` + "\n" + stage + "protect once; kube_router br0 $multi",
		"the host has the other back end": `protect once; multi=xtables-legacy-multi` + "\n" + stage + `
export XTABLES_LOCKFILE=/run/xtables.lock
both() { $multi iptables "$@"; $multi ip6tables "$@"; }; like_docker; lock_in_container
protect once; kube_router br0 $multi
iptables -S | grep '5spot:' || true`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
			require.Empty(t, h.inOffice(t, withForwarding+steps+ownerDecides+podsWork))
		})
	}
}

func TestForwarding_EveryCleanUpRemovesTheRules(t *testing.T) {
	t.Parallel()
	const cleanUp = `sh "$root/clean-up" >&2`
	for name, steps := range map[string]string{
		"the usual one":               cleanUp,
		"the owner runs a Kubernetes": `touch "$root/etc/systemd/system/k3s.service"; ` + cleanUp,
		"the host has only iptables":  `(cd "$root/usr/local/bin"; rm xtables-nft-multi xtables-legacy-multi); ` + cleanUp,
		"after custom commands": `cp "$root/usr/local/bin/xtables-nft-multi" "$record"
rm "$root/usr/local/bin/xtables-nft-multi"; ` + cleanUp,
		"the owner has replaced k0s": `printf '#!/bin/sh\nrm -r %s\n' "$record" >"$root/usr/local/bin/sleep"
chmod +x "$root/usr/local/bin/sleep"; echo 'exit 0' >"$root/usr/local/bin/ip"; protect repeat`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
			h.write(t, "clean-up", CleanUpCommands("ws-1")[0]+" "+h.root)
			require.Equal(t, "-A FORWARD -o br0 -m comment --comment 5spot -j RETURN", h.inOffice(t, withForwarding+`like_docker
iptables -A FORWARD -o br0 -m comment --comment 5spot -j RETURN # the owner's
protect once; kube_router br0
`+steps+"\nown_rules"))
		})
	}
}

// Puppet's firewall module takes such a comment for the title of a rule that it manages.
func TestForwarding_NoCommentBeginsWithADigit(t *testing.T) {
	t.Parallel()
	h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
	rules := h.inOffice(t, withForwarding+"protect once; iptables -S FORWARD")
	require.Equal(t, 3, strings.Count(rules, "5spot"), rules)
	require.NotRegexp(t, `--comment "?[0-9]`, rules)
}

func TestForwarding_RemovesRulesFromAFileOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	const boot = `both -A FORWARD -o br0 -m physdev --physdev-is-bridged -m comment --comment '5spot: frames of a bridged uplink' -j ACCEPT
both -A FORWARD ! -i kube-bridge -m physdev --physdev-is-bridged -m comment --comment 5spot -j ACCEPT
both -A FORWARD -o br0 -m comment --comment '5spot: leave it to the policy' -j RETURN
`
	for name, steps := range map[string]string{
		"the clean-up": "library remove_own_rules || true; own_rules",
		"a round":      `protect once; own_rules | grep -E 'comment ("5spot: leave|5spot )' || true`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
			require.Empty(t, h.inOffice(t, withForwarding+boot+steps))
		})
	}
}

func TestForwarding_RestoresPairBeforeKubeRouterRestarts(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{HasOwner: true, Idle: true})
	h.touch(t, "var/lib/5spot-host/masquerading")
	router := h.startProcess(t, routerCgroup, "kube-router")
	h.program(t, "iptables", "")
	h.program(t, "iptables-restore", "cat")
	h.program(t, "ip", `echo "default via 192.0.2.1 dev eth0 metric 1"`)
	require.Regexp(t, `(?s)-o eth0 [^\n]* -j RETURN.*Restarting kube-router`, h.protectFor(t, 1))
	require.True(t, wasKilled(t, router))
	require.Regexp(t, `(?s)protect.sh stopped\n.*TimeoutStopSec=15\n`, h.read(t, "etc/systemd/system/5spot-protect.service"))
}

func TestFull_RoutesFromVPNOnlyAsWithoutTheLoan(t *testing.T) {
	t.Parallel()
	const office = " 192.0.2.1:80 [2001:db8::1]:80"
	for name, test := range map[string]struct {
		forwarding []string
		steps      string
	}{
		"no forwarding":    {nil, "open peer" + office + "\nprotect once; vpn_is_closed"},
		"forwarded before": {[]string{"ipv4/conf/all"}, "protect once; open peer 192.0.2.1:80; closed peer [2001:db8::1]:80"},
		"a subnet router with NAT": {nil, `protect once
nft 'table inet router { chain out { type nat hook postrouting priority 100; iifname wg0 masquerade; }; }'
open peer` + office},
		"the owner turns forwarding on": {nil, `protect once; configure router.conf 'net.ipv4.ip_forward = 1'
protect once; open peer 192.0.2.1:80; closed peer [2001:db8::1]:80`},
		"one of the user's files does": {nil, `echo 'file /etc/sysctl.d/k8s.conf' >>"$record/data"
configure k8s.conf 'net.ipv4.ip_forward = 1'; protect once; vpn_is_closed`},
		"the VPN has the default route": {nil, `ip route replace default dev wg0; ip -6 route replace default dev wg0
open office 10.8.0.2:80 [2001:db8:8::2]:80
protect once; vpn_is_closed
closed office 10.8.0.2:80 [2001:db8:8::2]:80
ip route replace default via 192.0.2.1; protect once`},
		// The kernel's tunnels send their encrypted packets like this: from the tunnel, with the host's address.
		"the tunnel's own packets": {nil, `protect once; echo 1 >/proc/sys/net/ipv4/conf/wg0/accept_local
office nft 'table ip outer { chain in { type filter hook input priority 0; udp dport 51820 counter; }; }'
at peer ip address add 192.0.2.20/32 dev wg-peer; at peer ip route add 192.0.2.1 dev wg-peer src 192.0.2.20
at peer bash -c 'echo >/dev/udp/192.0.2.1/51820'
await office sh -c 'nft list table ip outer | grep "packets 1"'`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Full"}, test.forwarding...)
			require.Empty(t, h.inOffice(t, withForwarding+test.steps+`
closed container [2001:db8::1]:80
masquerade_ipv6
open host 10.8.0.2:80
open container 10.8.0.2:80`+office+`
open vm 192.0.2.1:80`+clusterWorks))
		})
	}
}
