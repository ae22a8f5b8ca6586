package hostscripts

import (
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/agent/proctest"
)

// newHostWithNetfilter moves the test to a network namespace of its own, and sets up a firewall there.
// The host has the real programs.
func newHostWithNetfilter(t *testing.T, path, setUp string) *host {
	t.Helper()
	proctest.NeedRoot(t)
	runtime.LockOSThread() // the thread ends with the test, and the namespace with it
	if err := syscall.Unshare(syscall.CLONE_NEWNET); err != nil {
		lack(t, "a network namespace", err)
	}
	h := newWorkstation(t, path)
	for _, name := range []string{"nft", "ipset", "unshare"} {
		h.program(t, name, "exec "+need(t, name)+` "$@"`)
	}
	h.useIptables(t, need(t, "xtables-nft-multi"))
	status, output := h.sh(t, "-ec", setUp)
	require.Zero(t, status, output)
	return h
}

// useIptables makes the host's iptables programs call a command that works like xtables-nft-multi.
func (h *host) useIptables(t *testing.T, command string) {
	t.Helper()
	for _, name := range []string{"iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save", "ip6tables-restore"} {
		h.program(t, name, command+" "+name+` "$@"`)
	}
}

func (h host) ruleset(t *testing.T) string {
	t.Helper()
	status, output := h.sh(t, "-c", need(t, "nft")+" --handle list ruleset")
	require.Zero(t, status, output)
	return output
}

// added returns the commands for a firewall of iptables to which nft has added a rule.
func added(rule string) string {
	return "iptables -P INPUT DROP; nft 'add rule ip filter INPUT " + rule + "'"
}

func chain(family, name, body string) string {
	return "nft 'table " + family + " filter { chain " + name + " { type filter hook input priority " + body + "; }; }'"
}

const (
	twoColleagues = "ip saddr { 192.0.2.7, 192.0.2.9 } tcp dport 3000 counter accept"
	likeUfw       = `for program in iptables ip6tables; do $program-restore <<RULES
*filter
:INPUT DROP
:ufw-input -
:ufw-after-input -
-A INPUT -j ufw-input
-A ufw-input -i lo -j ACCEPT
-A ufw-input -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A ufw-input -p tcp --dport 22 -m recent --update --seconds 30 --hitcount 6 -j REJECT
-A ufw-input -p tcp -m multiport --dports 179,10250 -m comment --comment "incompatible }" -j ACCEPT -c 5 300
-A ufw-input -m addrtype --dst-type LOCAL -m limit --limit 3/min -j LOG --log-prefix "[UFW BLOCK] "
COMMIT
RULES
done
`
	likeDocker = `iptables -P FORWARD DROP; iptables -N DOCKER; iptables -A FORWARD -o docker0 -j DOCKER
iptables -A DOCKER -d 172.17.0.2 ! -i docker0 -o docker0 -p tcp --dport 80 -j ACCEPT`
	likeLibvirt = `iptables -N LIBVIRT_FWI; iptables -A FORWARD -j LIBVIRT_FWI
iptables -A LIBVIRT_FWI -d 192.168.122.0/24 -o virbr0 -m conntrack --ctstate ESTABLISHED -j ACCEPT
iptables -A LIBVIRT_FWI -o virbr0 -j REJECT`
	likeFail2ban = `ipset create f2b-sshd hash:ip timeout 600; ipset add f2b-sshd 192.0.2.66
iptables -A INPUT -p tcp -m multiport --dports 22 -m set --match-set f2b-sshd src -j REJECT`
	likeIncus = `nft 'table inet incus { chain in { type filter hook input priority 0; udp dport { 53, 67 } accept; }; }'
iptables -A INPUT -i incusbr0 -p udp --dport 67 -m comment --comment "generated for Incus" -j ACCEPT`
)

func TestJoin_RefusesExactlyTheFirewallsThatARestoreChanges(t *testing.T) {
	t.Parallel()
	for want, firewalls := range map[int]map[string]string{
		0: {
			"ufw": likeUfw, "Docker": likeDocker, "libvirt": likeLibvirt, "fail2ban": likeFail2ban, "Incus": likeIncus,
			"inet filter":           chain("inet", "input", "0; policy drop; "+twoColleagues),
			"empty accepting chain": chain("ip", "input", "0") + "; " + likeDocker,
			"other order":           added(`tcp dport 22 ip saddr != 192.0.2.0/24 accept comment "SSH"`),
			"synonyms":              added("iif lo ip protocol icmp accept"),
		},
		StatusFirewallAtRisk: {
			"set of ports":         added("tcp dport { 22, 179 } accept"),
			"range of addresses":   added("ip saddr 192.0.2.7-192.0.2.9 accept"),
			"unreadable rule":      added("ct state established counter accept"),
			"limit before a match": added("limit rate 1/second ip saddr 192.0.2.7 accept"),
			"mark after a log":     added("log group 5 meta mark 5"),
			"native chain":         chain("ip", "input", "0; tcp dport 22 drop"),
			"empty dropping chain": chain("ip", "input", "0; policy drop"),
			"other priority":       chain("ip", "INPUT", "10"),
			"IPv6":                 chain("ip6", "INPUT", "0; tcp dport { 22, 179 } drop"),
			"named set":            "nft 'table ip filter { set banned { type ipv4_addr; }; }'",
			"dormant table":        "iptables -P INPUT DROP; nft 'add table ip filter { flags dormant; }'",
		},
	} {
		for name, setUp := range firewalls {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				h := newHostWithNetfilter(t, os.Getenv("PATH"), setUp)
				before := h.ruleset(t)
				status, output := h.joinAs(t, Join{})
				require.Equal(t, want, status, output)
				require.Equal(t, before, h.ruleset(t), "the check only reads the host's firewall")
			})
		}
	}
}

func TestJoin_RefusesUfwOnceNftHasAddedASet(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		status, output := newHostWithNetfilter(t, path, likeUfw).joinAs(t, Join{})
		require.Zero(t, status, output)
		status, output = newHostWithNetfilter(t, path, likeUfw+added(twoColleagues)).joinAs(t, Join{})
		require.Equal(t, StatusFirewallAtRisk, status, output)
		require.Contains(t, output, `table "ip filter"`)
	})
}

func TestJoin_RefusesAnyRuleIfTheFirewallCannotBeTested(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"nft", "iptables-save", "unshare", "ipset"} {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			for setUp, want := range map[string]int{likeFail2ban: StatusFirewallUntested, chain("ip", "INPUT", "0"): 0} {
				h := newHostWithNetfilter(t, os.Getenv("PATH"), setUp)
				h.program(t, program, "exit 127")
				status, output := h.joinAs(t, Join{})
				require.Equal(t, want, status, output)
				require.Equal(t, want != 0, strings.Contains(output, "the program "+strings.TrimSuffix(program, "-save")+" is missing"), output)
			}
		})
	}
}

func TestJoin_DoesNotCallAFailingProgramMissing(t *testing.T) {
	t.Parallel()
	h := newHostWithNetfilter(t, os.Getenv("PATH"), likeDocker)
	h.program(t, "nft", "exit 139")
	status, output := h.joinAs(t, Join{})
	require.Equal(t, StatusFirewallUntested, status, output)
	require.Contains(t, output, "the program nft fails with status 139")
}

func TestJoin_RefusesIfSavingOrRestoringFails(t *testing.T) {
	t.Parallel()
	for _, program := range []string{"iptables-save", "iptables-restore"} {
		h := newHostWithNetfilter(t, os.Getenv("PATH"), likeDocker)
		h.program(t, program, need(t, "xtables-nft-multi")+" "+program+` "$@"; [ "$1" = --version ]`)
		status, output := h.joinAs(t, Join{})
		require.Equal(t, StatusFirewallAtRisk, status, output)
	}
}

func TestProtect_AddsNoRuleThatItCouldNotDelete(t *testing.T) {
	t.Parallel()
	h := newHostWithNetfilter(t, os.Getenv("PATH"), "ip6tables -P FORWARD DROP; nft add rule ip6 filter FORWARD ct state established accept")
	h.lend(t, Join{SkippedChecks: []string{CheckIPv6Filter}})
	_, before := h.sh(t, "-c", "nft list table ip6 filter")
	h.protect(t, "once")
	_, after := h.sh(t, "-c", "nft list table ip6 filter")
	require.Equal(t, before, after)
	_, readable := h.sh(t, "-c", "iptables -S FORWARD")
	require.Contains(t, readable, "--physdev-is-bridged")
}
