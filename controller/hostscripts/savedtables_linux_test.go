package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	nftPath     = "etc/nftables.conf"
	saveWithNft = "nft list ruleset >" + nftPath + "\n"
	ownersTable = `nft 'table inet filter { chain input { type filter hook input priority 0; policy drop; tcp dport 22 accept; }; }'` + "\n"
	// clustersTables imitates the kubelet, kube-proxy in both modes, and kube-router.
	clustersTables = "ipset create kube-router-pod-subnets hash:net\n" + writeCanaries + writeRouterRules + `
ip6tables -t mangle -N KUBE-KUBELET-CANARY
nft 'table ip kube-proxy { set cluster-ips { type ipv4_addr; }; chain services { ip daddr @cluster-ips drop; }; }'
`
)

// newHostWithNftFirewall returns a lent workstation that has had that firewall since before the join.
func newHostWithNftFirewall(t *testing.T, path, firewall string) *host {
	t.Helper()
	h := newHostWithNetfilter(t, path, firewall)
	h.program(t, "xtables-nft-multi", "exec "+need(t, "xtables-nft-multi")+` "$@"`)
	h.program(t, "ip", `echo "default via 192.0.2.1 dev eth0 metric 1"`)
	h.program(t, "sleep", "")
	h.lend(t, Join{HasOwner: true, Isolation: "Full", KubeletPort: "10250"})
	h.protect(t, "once")
	h.run(t, clustersTables+"touch -d 2020-01-01 var/lib/5spot-host/settings")
	h.logged(t, "logger", "")
	return h
}

// afterBoot returns the rules that a new kernel loads from a file, or the error of nft.
func (h host) afterBoot(t *testing.T, file string) string {
	t.Helper()
	_, output := h.sh(t, "-c", `unshare --net sh -c 'nft -f "$0" && nft list ruleset' "$0"`, h.root+"/"+file)
	return output
}

func TestSavedTables_LoadAfterABoot(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		const rhel = "etc/sysconfig/nftables.conf"
		h := newHostWithNftFirewall(t, path, ownersTable)
		h.run(t, "nft add rule inet filter input tcp dport 8000 accept\n"+saveWithNft+"mkdir etc/sysconfig; cp "+nftPath+" "+rhel)
		_, owners := h.sh(t, "-c", "nft list table inet filter")
		saved := h.read(t, nftPath)
		require.NotEqual(t, owners, h.afterBoot(t, nftPath))
		h.protect(t, "stopped")
		for _, file := range []string{nftPath, rhel} {
			require.Equal(t, owners, h.afterBoot(t, file))
			require.Equal(t, saved, h.read(t, file+".5spot-original"))
			require.Equal(t, 1, strings.Count(h.read(t, "calls"), "Removed the cluster's rules from /"+file+","))
		}
		require.NotContains(t, h.read(t, "calls"), "may load no firewall")
	})
}

func TestSavedTables_AreMendedHoweverTheyWereSaved(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"without counters": "nft --stateless list ruleset >" + nftPath,
		"with handles":     "nft --handle list ruleset >" + nftPath,
		"after a header":   `{ printf '#!/usr/sbin/nft -f\nflush ruleset\n'; nft list ruleset; } >` + nftPath,
		"with Calico":      "nft add table ip calico; nft add chain ip calico filter-INPUT\n" + saveWithNft,
		"a pod has come":   saveWithNft + "iptables -N KUBE-POD-FW-A; iptables -A KUBE-ROUTER-FORWARD -j KUBE-POD-FW-A",
		"k0s has restarted": saveWithNft + `nft list table inet fivespot >table; nft delete table inet fivespot; nft -f table
iptables -Z`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNftFirewall(t, os.Getenv("PATH"), ownersTable)
			_, owners := h.sh(t, "-c", "nft list table inet filter")
			h.run(t, script)
			h.protect(t, "stopped")
			require.Equal(t, owners, h.afterBoot(t, nftPath))
			_, live := h.sh(t, "-c", "nft list table inet filter")
			require.Equal(t, owners, live, "the check of the draft changes nothing")
		})
	}
}

func TestSavedTables_StayIfTheyMayHaveAnythingOfTheOwner(t *testing.T) {
	t.Parallel()
	const dropPort = " INPUT -p tcp --dport 5432 -j DROP\n"
	for name, test := range map[string]struct{ before, during string }{
		"a rule":            {during: "iptables -A" + dropPort + saveWithNft},
		"one for IPv6":      {during: "ip6tables -A" + dropPort + saveWithNft},
		"a policy":          {during: "iptables -P INPUT DROP\n" + saveWithNft},
		"a chain of nft":    {during: "nft add chain ip nat mine; nft add rule ip nat mine tcp dport { 1, 2 } drop\n" + saveWithNft},
		"a set":             {during: "nft 'add set ip filter mine { type ipv4_addr; }'\n" + saveWithNft},
		"a deleted rule":    {during: "iptables -A" + dropPort + saveWithNft + "iptables -D" + dropPort},
		"a deleted KUBE-":   {during: "iptables -N KUBE-NODES\n" + saveWithNft + "iptables -X KUBE-NODES"},
		"an appended table": {during: saveWithNft + `printf 'table ip raw {\n\tchain mine {\n\t\tdrop\n\t}\n}\n' >>` + nftPath},
		"an edited table":   {during: saveWithNft + "sed -i 's/dport 10250/dport 8000/' " + nftPath},
		"an empty chain":    {"nft 'table ip filter { chain INPUT { type filter hook input priority 0; }; }'", saveWithNft},
		"an unfinished one": {during: saveWithNft + "echo 'table inet last {' >>" + nftPath},
		"an appended rule":  {during: saveWithNft + "echo 'add rule ip filter FORWARD drop' >>" + nftPath},
		"no iptables":       {during: saveWithNft + "rm usr/local/bin/xtables-nft-multi"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithNftFirewall(t, os.Getenv("PATH"), ownersTable+test.before)
			h.run(t, test.during)
			saved := h.read(t, nftPath)
			h.protect(t, "stopped")
			h.cleanUp(t, "ws-1")
			require.Equal(t, saved, h.read(t, nftPath))
			require.Equal(t, 1, strings.Count(h.read(t, "calls"), "/"+nftPath), h.read(t, "calls"))
			require.Contains(t, h.read(t, "calls"), "/"+nftPath+" has rules of the cluster, so the next boot may load no firewall")
		})
	}
}

func TestSavedTables_LeaveAFileThatTheOwnerHasWritten(t *testing.T) {
	t.Parallel()
	const owners = "table ip nat {\n\tchain out {\n\t\ttype nat hook postrouting priority 100;\n\t\tmasquerade\n\t}\n}\n"
	h := newHostWithNftFirewall(t, os.Getenv("PATH"), ownersTable)
	h.write(t, nftPath, owners)
	h.protect(t, "stopped")
	require.Equal(t, owners, h.read(t, nftPath))
	require.NotContains(t, h.read(t, "calls"), nftPath)
}

func TestSavedTables_KeepOwnersRuleIfAProgramFails(t *testing.T) {
	long(t)
	t.Parallel()
	h := newHostWithNftFirewall(t, os.Getenv("PATH"), ownersTable)
	h.run(t, "iptables -A INPUT -p tcp --dport 5432 -j DROP\n"+saveWithNft)
	saved := h.read(t, nftPath)
	h.atEachStep(t, nftPath, saved, "exit 1", func(program string) { require.Equal(t, saved, h.read(t, nftPath), program) })
}
