package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// nativeChain is the output of "nft list chains" for a firewall as in the examples of nftables.
const nativeChain = "table ip filter {\n\tchain input {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n}"

func TestJoin_RefusesFirewallThatKubeRouterWouldDelete(t *testing.T) {
	t.Parallel()
	ofIptables := strings.Replace(nativeChain, "chain input", "chain INPUT", 1)
	withRule := func(rule string) string { return strings.Replace(ofIptables, "drop;\n", "drop;\n\t\t"+rule+"\n", 1) }
	for name, test := range map[string]struct{ chains, saved, table string }{
		"native chain":           {nativeChain, "", "ip filter"},
		"the same for IPv6":      {strings.Replace(nativeChain, " ip ", " ip6 ", 1), "", "ip6 filter"},
		"native rules":           {ofIptables, "# Table `filter' is incompatible, use 'nft' tool.", "ip filter"},
		"other priority":         {strings.Replace(ofIptables, "priority filter", "priority filter + 10", 1), "", "ip filter"},
		"no iptables":            {withRule("ct state established accept"), "missing", "ip filter"},
		"only rules of iptables": {withRule("tcp dport 22 counter packets 0 bytes 0 accept"), "missing", ""},
		"chain of iptables":      {ofIptables, "-A INPUT -m comment --comment incompatible", ""},
		"table of both IPs":      {strings.Replace(nativeChain, " ip ", " inet ", 1), "", ""},
		"chain without hook":     {"table ip filter {\n\tchain ufw-before-input {\n\t}\n}", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHost(t, os.Getenv("PATH"))
			h.write(t, "chains", test.chains+"\n")
			h.write(t, "saved", test.saved+"\n")
			h.program(t, "nft", "cat chains")
			h.program(t, "iptables-save", "grep -vx missing saved")
			status, output := h.joinAs(t, Join{})
			if test.table == "" {
				require.Zero(t, status, output)
				return
			}
			require.Equal(t, StatusFirewallAtRisk, status, output)
			require.Contains(t, output, `firewall in the nftables table "`+test.table+`"`)
		})
	}
}

func TestCleanUp_RestoresNetworkUnlessKubernetesOfOwnerRuns(t *testing.T) {
	long(t)
	t.Parallel()
	const forwarding = "proc/sys/net/ipv4/conf/all/forwarding"
	for state, restored := range map[string]bool{"dead": true, "auto-restart": true, "start": false, "running": false} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.touch(t, "etc/systemd/system/k3s.service", "undone")
		h.write(t, forwarding, "0\n")
		h.lend(t, Join{})
		h.runPods(t)
		h.program(t, "systemctl", `case $* in *is-active*k3s*) [ `+state+` = running ] ;; show*k3s*) echo SubState=`+state+` ;; esac`)
		h.program(t, "xtables-nft-multi", `case $* in iptables-save) printf '*filter\n:KUBE-FORWARD -\nCOMMIT\n' ;; *--noflush) cat >undone ;; esac`)
		h.cleanUp(t, "ws-1")
		require.Equal(t, restored, h.read(t, forwarding) == "0\n", state)
		require.Equal(t, restored, strings.Contains(h.read(t, "undone"), "-X KUBE-FORWARD"), state)
	}
}

func TestProtect_TurnsOffIPv6OnlyOnPortsOfPods(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.lend(t, Join{})
		setting := func(link string) string { return "proc/sys/net/ipv6/conf/" + link + "/disable_ipv6" }
		want := map[string]string{"vethpod": "1\n", "vethlate": "1\n", "vethdocker": "0\n", "kube-bridge": "0\n"}
		for link := range want {
			h.write(t, setting(link), "0\n")
		}
		h.write(t, "events", "7: vethpod@if2: <UP> mtu 1500 master kube-bridge state UP\n8: vethdocker@if2: <UP> mtu 1500 master docker0 state UP\n"+
			"6: kube-bridge: <UP> mtu 1500 state UP\nDeleted 5: vethgone@if2: <UP> mtu 1500 master kube-bridge state DOWN\n")
		// The first monitor reaches its time limit.
		h.program(t, "ip", `if cat events && rm events; then exit 124; fi; echo "9: vethlate: <UP> mtu 1500 master kube-bridge state UP"`)
		h.protectFor(t, 0)
		for link, value := range want {
			require.Equal(t, value, h.read(t, setting(link)), link)
		}
	})
}
