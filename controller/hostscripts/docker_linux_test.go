package hostscripts

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProtect_KeepsDockersPolicyAcrossAReboot(t *testing.T) {
	t.Parallel()
	// After a boot, k0s turns forwarding on, so a Docker that starts later leaves the policy alone.
	const (
		docker = `mkdir "$root/sys/class/net/docker0"; both -P FORWARD DROP; `
		reboot = "\nrecord_kernel; both -P FORWARD ACCEPT; forwarding 0; protect once; forwarding 1; kube_router br0\n"
		routes = "open peer 192.0.2.1:80 [2001:db8::1]:80"
	)
	for name, test := range map[string]struct {
		steps string
		logs  int
	}{
		"Docker":            {docker + reboot + "protect once; vpn_is_closed" + podsWork + "library 'restore_firewall || true'; vpn_is_closed", 2},
		"only for IPv4":     {docker + "ip6tables -P FORWARD ACCEPT" + reboot + "closed peer 192.0.2.1:80; open peer [2001:db8::1]:80", 1},
		"the policy ACCEPT": {docker + "both -P FORWARD ACCEPT" + reboot + routes, 0},
		"without Docker":    {"both -P FORWARD DROP" + reboot + routes, 0},
		"without a reboot":  {docker + "record_kernel; both -P FORWARD ACCEPT; protect once; " + routes, 0},
		"a dedicated IP":    {docker + `echo network own >>"$record/data"` + reboot + routes, 0},
		"turned off since": {docker + `mkdir "$root/etc/docker"; echo '{"ip-forward-no-drop": true}' >"$root/etc/docker/daemon.json"` +
			reboot + routes, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Full"})
			h.logged(t, "logger", "")
			require.Empty(t, h.inOffice(t, withForwarding+test.steps))
			require.Equal(t, test.logs, strings.Count(h.read(t, "calls"), "tables -P FORWARD ACCEPT\n"), "the log says how to undo it")
		})
	}
}

func TestProtect_KeepsICCClosedIfDockerStartsDuringLoan(t *testing.T) {
	t.Parallel()
	h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Files"})
	require.Empty(t, h.inOffice(t, withForwarding+`attach second host docker0 172.17.0.3 172.17.0.1
mkdir -p "$root/sys/class/net/docker0/bridge"
at second ip address add 2001:db8:1::3/64 dev eth0 nodad
bridge host br1 192.168.50.1/24; attach vm1 host br1 192.168.50.2 192.168.50.1; attach vm2 host br1 192.168.50.3 192.168.50.1
protect once; kube_router br0
both -P FORWARD DROP; both -A FORWARD -i docker0 -o docker0 -j DROP
open container 172.17.0.3:80 [2001:db8:1::3]:80
protect once
closed container 172.17.0.3:80 [2001:db8:1::3]:80
both -A FORWARD -j REJECT; protect once
open vm1 192.168.50.3:80
nft --handle --stateless list ruleset >/run/before; protect once; nft --handle --stateless list ruleset | diff /run/before -
library remove_own_rules || true; own_rules`))
}

func TestCleanUp_KeepsBridgeFilterOnlyForICCRule(t *testing.T) {
	long(t)
	t.Parallel()
	const filter = "proc/sys/net/bridge/bridge-nf-call-iptables"
	for rule, keeps := range map[string]bool{
		"-A FORWARD -i br-0123456789ab -o br-0123456789ab -j DROP": true,
		"-A DOCKER-FORWARD -i backend -o backend -j DROP":          true,
		"-A FORWARD -i docker0 -o docker0 -j ACCEPT":               false,
		"-A DOCKER ! -i docker0 -o docker0 -j DROP":                false,
		"-A FORWARD -i docker0 -o wg0 -j DROP":                     false,
		"-A FORWARD -i wg0 -o wg0 -j DROP":                         false,
		"-A ufw-user-forward -i eth0 -o eth0 -j DROP":              false,
	} {
		for _, network := range []string{"shared", "own"} {
			h := newWorkstation(t, os.Getenv("PATH"))
			h.write(t, filter, "0\n")
			h.run(t, "cd sys/class/net; mkdir -p br-0123456789ab/bridge backend/bridge docker0/bridge wg0")
			h.lend(t, Join{})
			h.run(t, "echo network "+network+" >>var/lib/5spot-host/data")
			h.write(t, filter, "1\n")
			h.program(t, "iptables", "echo '"+rule+"'")
			h.logged(t, "rmmod", "")
			h.cleanUp(t, "ws-1")
			require.Equal(t, keeps, !strings.Contains(h.read(t, "calls"), "rmmod br_netfilter"), "%s with the network %s", rule, network)
			require.Equal(t, keeps || network == "own", h.read(t, filter) == "1\n", rule)
		}
	}
}
