package hostscripts

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// firewalld is what a stand-in for firewall-cmd prints. The default zone is "public".
type firewalld struct{ public, zones, policies, version, backend string }

// listed returns a zone or policy as firewall-cmd lists it. Semicolons separate the settings.
func listed(name, settings string) string {
	return name + "\n  " + strings.ReplaceAll(settings, "; ", "\n  ") + "\n\n"
}

func policy(name, target, ingress, egress string) string {
	return listed(name+" (active)", "priority: -1; target: "+target+"; ingress-zones: "+ingress+"; egress-zones: "+egress+"; rich rules: ")
}

func (f firewalld) install(t *testing.T, h *host) {
	t.Helper()
	public := cmp.Or(f.public, "target: default; interfaces: eth0; sources: ; forward: yes; masquerade: no")
	h.write(t, "zones", listed("docker (active)", "target: ACCEPT; interfaces: docker0; sources: ")+listed("public (active)", public)+f.zones)
	h.write(t, "policies", policy("allow-host-ipv6", "CONTINUE", "ANY", "HOST")+f.policies)
	h.write(t, "etc/firewalld/firewalld.conf", "FirewallBackend="+cmp.Or(f.backend, "nftables")+"\n")
	h.program(t, "firewall-cmd", `case $* in
--state) echo running ;;
--version) echo `+cmp.Or(f.version, "1.3.3")+` ;;
--get-default-zone) echo public ;;
--list-all-zones) cat zones ;;
--list-all-policies) cat policies ;;
*) exit 2 ;;
esac`)
}

func TestFirewalld_BlocksPodsUnlessSomethingMayAcceptThem(t *testing.T) {
	t.Parallel()
	const rule = "rich rules: \n\trule family=\"ipv4\" source address=\"10.244.0.0/16\" accept"
	trusted := func(interfaces, sources string) string {
		return listed("trusted", "target: ACCEPT; interfaces: "+interfaces+"; sources: "+sources)
	}
	onEachShell(t, func(t *testing.T, path string) {
		for name, test := range map[string]struct {
			firewalld
			blocks bool
		}{
			"as installed":           {firewalld{zones: trusted("", "")}, true},
			"Docker":                 {firewalld{policies: policy("docker-forwarding", "ACCEPT", "ANY", "docker")}, true},
			"libvirt":                {firewalld{policies: policy("in", "ACCEPT", "ANY", "libvirt-routed") + policy("out", "ACCEPT", "libvirt-routed", "ANY")}, true},
			"policy for the host":    {firewalld{policies: policy("in", "ACCEPT", "ANY", "HOST")}, true},
			"policy that rejects":    {firewalld{policies: policy("all", "REJECT", "ANY", "ANY")}, true},
			"rich rule for the host": {firewalld{public: "target: default; " + rule}, true},
			"masquerading":           {firewalld{public: "target: default; masquerade: yes"}, true},
			"masquerading of 0.9":    {firewalld{public: "target: default; masquerade: yes", version: "0.9.11"}, false},
			"source":                 {firewalld{zones: trusted("", "10.244.0.0/16")}, false},
			"bridge":                 {firewalld{zones: trusted("eth1 kube-bridge", "")}, false},
			"Calico":                 {firewalld{zones: trusted("cali+", "")}, false},
			"Flannel":                {firewalld{zones: trusted("cni0", "")}, false},
			"default zone accepts":   {firewalld{public: "target: ACCEPT"}, false},
			"policy for all zones":   {firewalld{policies: policy("all", "ACCEPT", "ANY", "ANY")}, false},
			"policy for the default": {firewalld{policies: policy("out", "ACCEPT", "home public", "ANY")}, false},
			"rich rule in a policy":  {firewalld{policies: listed("all", "target: CONTINUE; ingress-zones: ANY; egress-zones: ANY; "+rule)}, false},
			"unknown listing":        {firewalld{public: "verdict: default"}, false},
			"backend iptables":       {firewalld{backend: "iptables"}, false},
		} {
			h := newHost(t, path)
			test.install(t, &h)
			require.Equal(t, test.blocks, h.refusesPodNetwork(t, Join{}), name)
		}
	})
}

func TestFirewalld_CountsOnlySourcesThatMayBeThePodCIDR(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		for name, test := range map[string]struct {
			sources, pods string
			blocks        bool
		}{
			"Podman":                 {"10.88.0.0/16 10.89.0.0/16 10.89.1.0/24", "", true},
			"Podman with IPv6":       {"10.89.0.0/24 fd52:2a5a:747e:3acd::/64", "10.244.0.0/16", true},
			"one Node":               {"10.244.0.0/24", "10.244.0.0/16", true},
			"one computer":           {"192.0.2.7 192.0.2.8/32", "", true},
			"two Nodes":              {"10.244.0.0/23", "", false},
			"Podman and pods":        {"10.88.0.0/16 10.244.0.0/16", "", false},
			"more than Podman":       {"10.88.0.0/13", "", false},
			"pods in Podman's range": {"10.88.0.0/16", "10.88.128.0/17", false},
			"small pod CIDR":         {"192.168.200.0/24", "192.168.200.0/24", false},
			"beside a small one":     {"192.168.201.0/24", "192.168.200.0/24", true},
			"IPv6":                   {"fd00::/108", "", false},
			"netmask":                {"10.244.0.0/255.255.0.0", "10.244.0.0/16", false},
			"IP set":                 {"ipset:pods", "10.244.0.0/16", false},
			"MAC address":            {"02:00:00:00:00:01", "10.244.0.0/16", false},
		} {
			firewalld{zones: listed("trusted", "target: ACCEPT; sources: "+test.sources)}.install(t, &h)
			require.Equal(t, test.blocks, h.refusesPodNetwork(t, Join{PodNetwork: PodNetwork{CIDR: test.pods}}), name)
		}
	})
}

func TestFirewalld_PassesIfItsCheckIsSkipped(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	firewalld{}.install(t, &h)
	require.False(t, h.refusesPodNetwork(t, Join{SkippedChecks: []string{CheckFirewalld}}))
	require.True(t, h.refusesPodNetwork(t, Join{SkippedChecks: []string{CheckUfw}}))
}

func TestJoin_RefusesAFirewalldThatBlocksPodsOnlyWithASharedAddress(t *testing.T) {
	t.Parallel()
	for mac, want := range map[string]int{"": StatusFirewallAtRisk, nodeMAC: 0} {
		h := newWorkstation(t, os.Getenv("PATH"))
		firewalld{}.install(t, h)
		status, output := h.joinAs(t, Join{MACAddress: mac})
		require.Equal(t, want, status, output)
		require.Equal(t, want != 0, strings.Contains(output, "commands in docs/start/workstation.md#firewalld-and-ufw"), output)
	}
}
