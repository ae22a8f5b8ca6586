package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoin_ReportsFirewallOfOwnerAndLeavesItClosed(t *testing.T) {
	long(t)
	t.Parallel()
	for _, test := range []struct{ program, script, says string }{
		{"firewall-cmd", "echo running", "firewalld is active"},
		{"firewall-cmd", "echo not running; exit 252", ""},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.logged(t, test.program, test.script)
		status, output := h.joinAs(t, Join{KubeletPort: "10250"})
		require.Zero(t, status, output)
		require.Contains(t, output, test.says)
		require.Equal(t, test.says == "", output == "", output)
		require.NotRegexp(t, "--add|--change", h.read(t, "calls"))
	}
}

func TestJoin_ReportsUfw(t *testing.T) {
	t.Parallel()
	for setting, reported := range map[string]bool{"ENABLED=yes": true, "# ENABLED=yes\nENABLED=no": false} {
		h := newHost(t, os.Getenv("PATH"))
		h.write(t, "etc/ufw/ufw.conf", setting+"\n")
		status, output := h.joinAs(t, Join{KubeletPort: "10250"})
		require.Zero(t, status, output)
		require.Equal(t, reported, strings.Contains(output, "it blocks the ports of kube-router (179) and the kubelet (10250)"), output)
	}
}

func TestCleanUp_MakesRulesReadableForOldIptables(t *testing.T) {
	long(t)
	t.Parallel()
	const rules = "*filter\n:INPUT DROP [0:0]\n[3:180] -A INPUT -p tcp -m tcp --dport 22 -j ACCEPT\nCOMMIT\n"
	for _, test := range []struct{ version, save, want string }{
		{"v1.8.7 (nf_tables)", "cat rules", rules},
		{"v1.8.7 (nf_tables)", "head -n 3 rules; exit 1", ""},
		{"v1.8.7 (nf_tables)", "echo '# Table filter contains incompatible base-chains'; cat rules", ""},
		{"v1.8.7 (nf_tables)", "", ""}, // k0s has not unpacked its iptables
		{"v1.8.7 (legacy)", "cat rules", ""},
		{"v1.8.9 (nf_tables)", "cat rules", ""},
	} {
		h := newWorkstation(t, os.Getenv("PATH"))
		h.lend(t, Join{})
		h.write(t, "rules", rules)
		h.touch(t, "restored")
		h.program(t, "iptables", "echo 'iptables "+test.version+"'")
		h.program(t, "iptables-restore", "cat >restored")
		h.program(t, "logger", `echo "$*" >warned`)
		if test.save != "" {
			h.program(t, "xtables-nft-multi", test.save)
			require.NoError(t, os.Mkdir(h.root+"/var/lib/k0s/bin", 0o700))
			require.NoError(t, os.Rename(h.root+"/usr/local/bin/xtables-nft-multi", h.root+"/var/lib/k0s/bin/xtables-nft-multi"))
		}
		h.program(t, "xtables-nft-multi", "sed 's/ -m tcp --dport 22//' rules")
		h.cleanUp(t, "ws-1")
		require.Equal(t, test.want, h.read(t, "restored"), test)
		require.Equal(t, strings.Contains(test.save, "incompatible"), h.has("warned"), test)
	}
}

func TestCleanUp_StopsFilteringBridgesAlsoWithNewBridge(t *testing.T) {
	t.Parallel()
	const filter, forwarding = "proc/sys/net/bridge/bridge-nf-call-iptables", "proc/sys/net/ipv4/conf/all/forwarding"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, filter, "0\n")
	h.write(t, forwarding, "0\n")
	h.logged(t, "rmmod", "")
	h.lend(t, Join{})
	h.write(t, filter, "1\n")
	h.write(t, forwarding, "1\n")
	h.touch(t, "sys/class/net/br-compose/bridge/stp_state")
	h.cleanUp(t, "ws-1")
	require.Equal(t, "0\n1\n", h.read(t, filter)+h.read(t, forwarding))
	require.Contains(t, h.read(t, "calls"), "rmmod br_netfilter")
}

func TestCleanUp_RewritesOnlyTablesThatKubeRouterHasWritten(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{SkippedChecks: []string{CheckIPv6Filter, CheckSavedRules}})
	h.program(t, "iptables", "echo 'iptables v1.8.7 (nf_tables)'")
	h.logged(t, "iptables-restore", "")
	h.logged(t, "ip6tables-restore", "")
	h.program(t, "xtables-nft-multi", "echo '[0:0] -A INPUT -p tcp -j ACCEPT'")
	require.NoError(t, os.Symlink(h.root+"/usr/local/bin", h.root+"/var/lib/k0s/bin"))
	h.cleanUp(t, "ws-1")
	require.Contains(t, h.read(t, "calls"), "iptables-restore")
	require.NotContains(t, h.read(t, "calls"), "ip6tables-restore")
}

func TestGuard_MakesRulesReadableAfterCustomCleanUpHasRemovedK0s(t *testing.T) {
	t.Parallel()
	const rule = "[0:0] -A INPUT -p tcp -m tcp --dport 22 -j ACCEPT"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.lend(t, Join{})
	h.program(t, "iptables", "echo 'iptables v1.8.7 (nf_tables)'")
	h.program(t, "iptables-restore", "cat >restored")
	h.program(t, "xtables-nft-multi", "echo '"+rule+"'")
	require.NoError(t, os.Symlink(h.root+"/usr/local/bin", h.root+"/var/lib/k0s/bin"))
	h.guard(t, "watch", present)

	for _, path := range []string{"var/lib/k0s", "usr/local/bin/xtables-nft-multi", unitPath} {
		require.NoError(t, os.RemoveAll(h.root+"/"+path))
	}
	h.guard(t, "watch", notFound, notFound, notFound)
	h.requireLent(t, false, "after k0s reset")
	require.Equal(t, rule+"\n", h.read(t, "restored"))
}
