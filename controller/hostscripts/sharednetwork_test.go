package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// nativeChain is the output of nft for a firewall as in the examples of nftables.
const nativeChain = "table ip filter {\n\tchain input {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n}"

func TestJoin_TestsOnlyTablesThatKubeRouterRewrites(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		family, skipped string
		status          int
	}{
		{"ip", CheckIPv6Filter, StatusFirewallUntested}, {"ip", CheckIPv4Filter, 0},
		{"ip6", CheckIPv4Filter, StatusFirewallUntested}, {"ip6", CheckIPv6Filter, 0},
	} {
		h := newHost(t, os.Getenv("PATH"))
		h.program(t, "nft", nftWithNativeChain(test.family))
		status, output := h.joinAs(t, Join{SkippedChecks: []string{test.skipped}})
		require.Equal(t, test.status, status, "%v: %s", test, output)
	}
}

func nftWithNativeChain(family string) string {
	return `if [ "$*" = "list tables" ]; then echo table ` + family + " filter; else echo '" + strings.Replace(nativeChain, "ip", family, 1) + "'; fi"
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

func TestCleanUp_LeavesNetworkToK0sControllerOfOwner(t *testing.T) {
	t.Parallel()
	const forwarding = "proc/sys/net/ipv4/conf/all/forwarding"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, forwarding, "0\n")
	h.lend(t, Join{})
	h.write(t, forwarding, "1\n")
	h.touch(t, "etc/systemd/system/k0scontroller.service")
	h.program(t, "systemctl", `[ "$2" != is-active ]`)
	h.cleanUp(t, "ws-1")
	require.Equal(t, "1\n", h.read(t, forwarding))
}

func TestJoin_AcceptsRulesOfLegacyIptables(t *testing.T) {
	t.Parallel()
	h := newHost(t, os.Getenv("PATH"))
	h.program(t, "iptables-save", `if [ "$1" = --version ]; then echo 'v1.8.4 (legacy)'; else echo '-A INPUT -j DROP'; fi`)
	status, output := h.joinAs(t, Join{})
	require.Zero(t, status, output)
}
