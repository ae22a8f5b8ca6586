package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ufw is an enabled ufw that admits SSH. The fields are further rules, as iptables-save prints them.
type ufw struct{ ip, ip6 string }

func (u ufw) install(t *testing.T, h *host) {
	t.Helper()
	h.write(t, "etc/ufw/ufw.conf", "ENABLED=yes\n")
	for family, rules := range map[string]string{"ip": u.ip, "ip6": u.ip6} {
		stock, err := os.ReadFile("testdata/ufw-" + family + ".rules")
		require.NoError(t, err)
		h.write(t, family+".rules", strings.Replace(string(stock), "COMMIT", rules+"\nCOMMIT", 1))
		h.program(t, family+"tables-save", `[ "$1" = --version ] || cat `+family+".rules")
	}
}

// refusesPodNetwork runs check_pod_network with the data of a join.
func (h host) refusesPodNetwork(t *testing.T, join Join) bool {
	t.Helper()
	files := JoinFiles(join)
	h.write(t, "data", files[len(files)-1].Content)
	status, output := h.sh(t, "-c", "root="+h.root+`; values() { sed -n "s/^$1 //p" "$root/data"; }; refuse() { exit 106; }
. ./common.sh; . ./checks.sh; . ./podnetwork.sh; check_pod_network`)
	require.Empty(t, output)
	require.Contains(t, []int{0, StatusFirewallAtRisk}, status)
	return status != 0
}

func withBGP(skipped ...string) Join {
	return Join{KubeletPort: "10250", PodNetwork: PodNetwork{BGPPort: "179"}, SkippedChecks: skipped}
}

func TestUfw_BlocksUnlessARuleMayAdmitThePort(t *testing.T) {
	t.Parallel()
	const user, before = "-A ufw-user-input ", "-A ufw-before-input "
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		for blocks, tests := range map[bool]map[string]string{
			true: {
				"only SSH":          "",
				"other ports":       user + "-p tcp -m multiport --dports 17,180:1790,10250 -j ACCEPT",
				"UDP":               user + "-p udp -m udp --dport 179 -j ACCEPT",
				"denied":            user + "-p tcp -m tcp --dport 179 -j DROP",
				"source for SSH":    user + "-s 192.0.2.0/24 -p tcp -m tcp --dport 22 -j ACCEPT",
				"loopback":          user + "-s 127.0.0.1/32 -j ACCEPT",
				"limit for SSH":     user + "-p tcp -m tcp --dport 22 -j ufw-user-limit-accept",
				"outgoing":          "-A ufw-user-output -p tcp -m tcp --dport 179 -j ACCEPT",
				"routed":            "-A ufw-user-forward -p tcp -m tcp --dport 179 -j ACCEPT",
				"all but the port":  before + "-p tcp -m tcp ! --dport 179 -j ACCEPT",
				"all but TCP":       before + "! -p tcp -j ACCEPT",
				"target in comment": before + `-m comment --comment "a \" -j ACCEPT b" -j DROP`,
				"Kubernetes":        "-A INPUT -j KUBE-ROUTER-INPUT\n-A KUBE-ROUTER-INPUT -d 10.244.0.2/32 -j ACCEPT\n-A INPUT -m mark --mark 0x20000/0x20000 -j ACCEPT",
			},
			false: {
				"printed command":  user + "-p tcp -m multiport --dports 179,10250 -j ACCEPT",
				"range":            user + "-p tcp -m multiport --dports 80,100:200 -j ACCEPT",
				"source":           user + "-s 192.0.2.0/24 -j ACCEPT",
				"interface":        user + "-i eth0 -j ACCEPT",
				"limit":            user + "-p tcp -m tcp --dport 179 -j ufw-user-limit-accept",
				"profile":          user + `-p tcp -m tcp --dport 179 -m comment --comment "\'dapp_BGP\'" -j ACCEPT`,
				"before.rules":     before + "-p tcp -m conntrack --ctstate NEW,ESTABLISHED -j ACCEPT",
				"after.rules":      "-A ufw-after-input -p tcp -m tcp --dport 179 -j ACCEPT",
				"all but a port":   before + "! -i lo -p tcp -m tcp ! --dport 22 -j ACCEPT",
				"match in comment": before + `-m comment --comment "no -p udp here" -j ACCEPT`,
				"another program":  "-A INPUT -g vpn\n-A vpn -i vpn0 -j ACCEPT",
				"queue":            "-A INPUT -j NFQUEUE --queue-num 0",
				"default allow":    ":INPUT ACCEPT [0:0]",
			},
		} {
			for name, rules := range tests {
				ufw{ip: rules}.install(t, &h)
				require.Equal(t, blocks, h.refusesPodNetwork(t, withBGP(CheckIPv6Filter)), name)
			}
		}
	})
}

func TestUfw_FollowsTheOrderOfTheRules(t *testing.T) {
	t.Parallel()
	const user, open = "-A ufw-user-input ", ":INPUT ACCEPT [0:0]\n"
	const port, allow = "-p tcp -m tcp --dport 179 ", user + "-s 192.0.2.0/24 -j ACCEPT\n"
	const deny = user + port + "-j DROP\n"
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		for blocks, tests := range map[bool]map[string]string{
			true: {
				"deny, then allow": deny + allow,
				"default allow":    open + deny,
				"reject":           open + user + port + "-j REJECT --reject-with tcp-reset",
				"range":            open + user + "-p tcp -m multiport --dports 100:200 -j DROP",
				"profile":          open + user + port + `-m comment --comment "\'dapp_BGP\'" -j DROP`,
				"everything":       open + user + "-j DROP",
				"logged":           user + port + "-j ufw-user-logging-input\n-A ufw-user-logging-input -j RETURN\n" + deny + allow,
			},
			false: {
				"allow, then deny":  allow + deny,
				"one source":        open + user + "-s 192.0.2.99/32 " + port + "-j DROP",
				"one destination":   open + user + "-d 192.0.2.99/32 " + port + "-j DROP",
				"one interface":     open + user + "-i eth1 " + port + "-j DROP",
				"source port":       open + user + "-p tcp -m tcp --sport 179 -j DROP",
				"unknown match":     open + user + port + "-m socket -j DROP",
				"rate limit":        open + user + port + "-m recent --update --seconds 30 -j ufw-user-limit",
				"return, then deny": open + user + "-s 192.0.2.0/24 -j RETURN\n" + deny,
				"goto, then deny":   open + user + "-s 192.0.2.0/24 -g office\n" + deny,
				"port not listed":   user + "-p tcp -j DROP\n" + allow,
			},
		} {
			for name, rules := range tests {
				ufw{ip: rules}.install(t, &h)
				require.Equal(t, blocks, h.refusesPodNetwork(t, withBGP(CheckIPv6Filter)), name)
			}
		}
	})
}

func TestUfw_CountsTheRulesOfTheClustersIPFamilies(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	ufw{}.install(t, &h)
	require.True(t, h.refusesPodNetwork(t, withBGP()))
	ufw{ip6: "-A ufw6-user-input -s 2001:db8::/32 -j ACCEPT"}.install(t, &h)
	require.True(t, h.refusesPodNetwork(t, withBGP(CheckIPv6Filter)))
	require.False(t, h.refusesPodNetwork(t, withBGP(CheckIPv4Filter)))
	require.False(t, h.refusesPodNetwork(t, withBGP()))
}

func TestUfw_PassesUnlessItIsCertainlyTheCause(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*host){
		"disabled":       func(h *host) { h.write(t, "etc/ufw/ufw.conf", "ENABLED=no\n") },
		"not loaded":     func(h *host) { h.write(t, "ip.rules", "*filter\n:INPUT DROP [0:0]\nCOMMIT\n") },
		"listing breaks": func(h *host) { h.program(t, "iptables-save", "cat ip.rules; exit 1") },
	} {
		h := newHost(t, os.Getenv("PATH"))
		ufw{}.install(t, &h)
		change(&h)
		require.False(t, h.refusesPodNetwork(t, withBGP(CheckIPv6Filter)), name)
	}
	h := newHost(t, os.Getenv("PATH"))
	ufw{}.install(t, &h)
	require.False(t, h.refusesPodNetwork(t, Join{}), "another network plugin")
	require.False(t, h.refusesPodNetwork(t, withBGP(CheckUfw)), "the user's commands open it")
}

func TestJoin_RefusesAClosedUfwOnlyWithASharedAddress(t *testing.T) {
	t.Parallel()
	for mac, want := range map[string]int{"": StatusFirewallAtRisk, nodeMAC: 0} {
		h := newWorkstation(t, os.Getenv("PATH"))
		ufw{}.install(t, h)
		join := withBGP(CheckIPv6Filter)
		join.MACAddress, join.KubeletPort = mac, "10260"
		status, output := h.joinAs(t, join)
		require.Equal(t, want, status, output)
		require.Equal(t, want != 0, strings.HasSuffix(output, "run: sudo ufw allow 179,10260/tcp\n"), output)
	}
}
