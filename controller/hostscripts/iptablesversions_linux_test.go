package hostscripts

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// rulesOfEveryVersion are stored in one form by iptables 1.8.7, and in another by later versions.
const rulesOfEveryVersion = `
for rule in '-p tcp --dport 22' '-p udp --sport 67 --dport 68' '-p tcp ! --syn --dport 80' '-p tcp --tcp-flags ALL NONE' \
  '-p udp --dport :1023' '-m mark --mark 5' '-m mark ! --mark 0x10000/0xffff0000' '-i lo -m mark --mark 0x400/0xf00'; do
  iptables -A INPUT $rule -j ACCEPT
  ip6tables -A INPUT $rule -j ACCEPT
done`

// iptablesVersions returns a command for each xtables-nft-multi: that of this machine, those in the
// colon-separated list OTHER_IPTABLES, and a stand-in that saves newer rules as 1.8.7 does.
func iptablesVersions(t *testing.T) map[string]string {
	t.Helper()
	installed := need(t, "xtables-nft-multi")
	versions := map[string]string{"installed": installed, "like 1.8.7": `old() {
  output=$(` + installed + ` "$@") || return
  case $output in *"port "[1-9][0-9][0-9][0-9]:*) output='# Table filter is incompatible' ;; esac
  printf '%s\n' "$output" | sed -E 's/ v1\.8\.[0-9]+ / v1.8.7 /; s/ -m (tcp|udp|mark|hl)//g; s/( !)? --([sd]port|mark|hl-eq|tcp-flags [^ ]+) [^ ]+//g'
}; old`}
	for _, program := range filepath.SplitList(os.Getenv("OTHER_IPTABLES")) {
		versions[filepath.Base(filepath.Dir(program))] = program
	}
	return versions
}

func TestJoin_AcceptsRulesOfAnyIptablesVersion(t *testing.T) {
	t.Parallel()
	versions := iptablesVersions(t)
	for writer := range versions {
		for reader := range versions {
			t.Run(writer+" on "+reader, func(t *testing.T) {
				t.Parallel()
				h := newHostWithNetfilter(t, os.Getenv("PATH"), "")
				h.useIptables(t, versions[writer])
				status, output := h.sh(t, "-ec", likeUfw+likeDocker+rulesOfEveryVersion)
				require.Zero(t, status, output)
				h.useIptables(t, versions[reader])
				status, output = h.joinAs(t, Join{})
				require.Zero(t, status, output)
			})
		}
	}
}

func TestJoin_RefusesMatchesThatNoIptablesVersionKeeps(t *testing.T) {
	t.Parallel()
	for version, command := range iptablesVersions(t) {
		for _, rule := range []string{
			"tcp dport { 22, 179 }", "tcp dport != 22 tcp dport != 23", "tcp dport & 0xff00 == 256", "tcp dport > 65535",
			"udp dport 53 udp length 30", "meta mark { 5, 9 }", "tcp flags & syn == syn tcp flags & fin == 0",
			"tcp flags & syn == syn limit rate 1/second tcp dport 22", "limit rate 1/second tcp flags syn",
			"tcp flags 0x0", "tcp dport 22 tcp flags 0x0", "tcp flags & 0 == syn",
		} {
			t.Run(version+" "+rule, func(t *testing.T) {
				t.Parallel()
				h := newHostWithNetfilter(t, os.Getenv("PATH"), added(rule+" accept"))
				h.useIptables(t, command)
				status, output := h.joinAs(t, Join{})
				require.Equal(t, StatusFirewallAtRisk, status, output)
			})
		}
	}
}

func TestJoin_RefusesNexthdrOnlyInTheRewrittenTable(t *testing.T) {
	t.Parallel()
	for version, command := range iptablesVersions(t) {
		for family, want := range map[string]int{"ip6": StatusFirewallAtRisk, "inet": 0} {
			t.Run(version+" "+family, func(t *testing.T) {
				t.Parallel()
				h := newHostWithNetfilter(t, os.Getenv("PATH"), likeUfw+chain(family, "INPUT", "0; ip6 nexthdr tcp tcp dport 5432 drop"))
				h.useIptables(t, command)
				status, output := h.joinAs(t, Join{})
				require.Equal(t, want, status, output)
			})
		}
	}
}

// The output is that of nft 0.9.8. Later versions always store a mask.
func TestFirewall_FindsMisreadMatchesInTheBytecode(t *testing.T) {
	t.Parallel()
	const (
		load    = "  [ meta load mark => reg 1 ]\n"
		mask    = "  [ bitwise reg 1 = ( reg 1 & 0xffffff00 ) ^ 0x00000000 ]\n"
		compare = "  [ cmp eq reg 1 0x00000100 ]\n\n"
		listing = "table ip filter { # handle 1\n\t\tmeta mark 0x00000100/24 # handle 2\n"
	)
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		for bytecode, misread := range map[string]bool{
			"ip filter INPUT 2\n" + load + compare:                                     true,
			"ip filter INPUT 2\n" + load + mask + compare:                              false,
			"ip filter INPUT 3 2\n" + load + compare:                                   false,
			"ip mangle INPUT 2\n" + load + compare:                                     false,
			"ip filter INPUT 2\n  [ payload load 2b @ network header + 6 => reg 1 ]\n": false,
		} {
			negated := strings.NewReplacer("cmp eq", "cmp neq", "mark 0x", "mark != 0x").Replace(bytecode + listing)
			for _, text := range []string{bytecode + listing, negated} {
				status, output := h.sh(t, "-c", `. ./firewall.sh; text=$1; system() { echo "$text"; }; has_misread_match ip`, "sh", text)
				require.Empty(t, output)
				require.Equal(t, misread, status == 0, text)
			}
		}
	})
}

// nft 1.1.7 lists a comment of iptables before the counter.
func TestFirewall_IgnoresOnlyComments(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		for rule, want := range map[string]string{
			`iifname "eth0" comment "my SSH" counter accept`: `iifname "eth0" accept`,
			`log prefix "a comment " iifname " b" accept`:    `log prefix "a comment " iifname " b" accept`,
		} {
			_, output := h.sh(t, "-c", `. ./firewall.sh; printf '\t%s\n' "$1" | without_spelling`, "sh", rule)
			require.Equal(t, want, strings.TrimSpace(output))
		}
	})
}

func TestJoin_NamesAnIptablesThatIsTooOldToReadTheTable(t *testing.T) {
	t.Parallel()
	for version, command := range iptablesVersions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNetfilter(t, os.Getenv("PATH"), added("udp dport != 1714-1764 accept"))
			h.useIptables(t, command)
			_, saved := h.sh(t, "-c", "iptables-save")
			status, output := h.joinAs(t, Join{})
			if !strings.Contains(saved, "incompatible") {
				require.Zero(t, status, output)
				return
			}
			require.Equal(t, StatusFirewallUntested, status, output)
			require.Contains(t, output, "older than 1.8.9")
		})
	}
}

// iptables 1.8.7 also misreads rare rules of a newer one, such as a netmask with gaps.
func TestJoin_SuggestsAnUpgradeOnlyForAnOldIptables(t *testing.T) {
	t.Parallel()
	for version, command := range iptablesVersions(t) {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNetfilter(t, os.Getenv("PATH"), chain("ip", "INPUT", "10"))
			h.useIptables(t, command)
			_, printed := h.sh(t, "-c", "iptables --version")
			status, output := h.joinAs(t, Join{})
			require.Equal(t, StatusFirewallAtRisk, status, output)
			require.Equal(t, regexp.MustCompile(`v1\.8\.[0-8] `).MatchString(printed), strings.Contains(output, "upgrade iptables"), output)
		})
	}
}

// Each pair is how nft lists one rule that iptables 1.8.7 and 1.8.13 have written.
func TestFirewall_ListingsOfOldAndNewIptablesCompareEqual(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHost(t, path)
		normalized := func(rule string) string {
			status, output := h.sh(t, "-c", `. ./firewall.sh; printf '\t%s\n' "$1" | comparable`, "sh", rule)
			require.Zero(t, status, output)
			return output
		}
		for older, newer := range map[string]string{
			"mark 0x5":                     "meta mark 0x00000005",
			"mark and 0xff0000 != 0x40000": "meta mark & 0x00ff0000 != 0x00040000",
			"meta l4proto tcp tcp dport 80 tcp flags != syn / fin,syn,rst,ack": "tcp flags & (fin | syn | rst | ack) != syn tcp dport 80",
			"meta l4proto icmp ip protocol icmp":                               "ip protocol icmp ip protocol icmp",
			"tcp flags syn / syn limit rate 3/minute log flags skuid":          "tcp flags & syn == syn limit rate 3/minute log flags skuid",
			"log snaplen 64 queue-threshold 5 group 100":                       "log group 100 snaplen 64 queue-threshold 5",
		} {
			require.Equal(t, normalized(older+" accept"), normalized(newer+" accept"))
			require.NotEqual(t, normalized(older+" accept"), normalized(newer+" drop"))
		}
	})
}

func TestJoin_RefusesAnIptablesThatWouldHideTheOwnersPorts(t *testing.T) {
	t.Parallel()
	const old, ssh = "v1.8.7 (nf_tables)", " -A INPUT -p tcp --dport 22 -j ACCEPT"
	owned := Join{HasOwner: true}
	for name, test := range map[string]struct {
		version, rules string
		join           Join
		status         int
	}{
		"port":            {old, "iptables" + ssh, owned, StatusFirewallUnlisted},
		"IPv6":            {old, "ip6tables -A INPUT -p udp ! --sport 53 -j DROP", owned, StatusFirewallUnlisted},
		"mark":            {old, "iptables -A FORWARD -m mark --mark 5 -j ACCEPT", owned, StatusFirewallUnlisted},
		"no such rule":    {old, likeLibvirt + "\n" + likeFail2ban, owned, 0},
		"another table":   {old, "iptables -t nat" + ssh, owned, 0},
		"table unchanged": {old, "ip6tables" + ssh, Join{HasOwner: true, SkippedChecks: []string{CheckIPv6Filter}}, 0},
		"server":          {old, "iptables" + ssh, Join{}, 0},
		"dedicated IP":    {old, "iptables" + ssh, Join{HasOwner: true, MACAddress: nodeMAC}, 0},
		"newer":           {"v1.8.8 (nf_tables)", "iptables" + ssh, owned, 0},
		"legacy":          {"v1.8.7 (legacy)", "iptables" + ssh, owned, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNetfilter(t, os.Getenv("PATH"), test.rules)
			h.program(t, "iptables", "echo 'iptables "+test.version+"'")
			status, output := h.joinAs(t, test.join)
			require.Equal(t, test.status, status, output)
			require.Equal(t, status != 0, strings.Contains(output, "upgrade iptables to 1.8.8 or later, or set spec.hostNetworking"), output)
		})
	}
}
