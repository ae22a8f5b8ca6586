package hostscripts

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const dockerBridge = "sys/class/net/docker0/bridge/stp_state"

func TestCleanUp_SetsPolicyOnlyIfDockerWouldHave(t *testing.T) {
	long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		forwarding, settings, arguments, rules string
		ranBefore, lacksChains, drops          bool
	}{
		"started during the loan": {drops: true},
		"other settings":          {settings: `{"iptables": true, "ip-forward-no-drop": false}`, arguments: "--ip-forward-no-drop=false", drops: true},
		"forwarding was on":       {forwarding: "1"},
		"ran before the join":     {ranBefore: true},
		"the policy is DROP":      {rules: "-P FORWARD DROP\n"},
		"without chains":          {lacksChains: true},
		"no drop":                 {settings: "{\r\n\t\"ip-forward-no-drop\":\r\n\ttrue\r\n}"},
		"no drop as a flag":       {arguments: "--ip-forward-no-drop"},
		"no iptables":             {settings: `{"iptables":false}`},
		"no iptables as a flag":   {arguments: "--iptables=false"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.write(t, "proc/sys/net/ipv4/conf/all/forwarding", cmp.Or(test.forwarding, "0")+"\n")
			h.write(t, "proc/sys/net/ipv6/conf/all/forwarding", "0\n")
			if test.ranBefore {
				h.touch(t, dockerBridge)
			}
			h.lend(t, Join{})
			h.touch(t, dockerBridge, "sys/class/net/virbr0/bridge/stp_state")
			h.write(t, "etc/docker/daemon.json", test.settings)
			h.runs(t, "dockerd", "/usr/bin/dockerd", test.arguments)
			if !test.lacksChains {
				h.write(t, "chains", test.rules)
			}
			h.logged(t, "iptables", "cat chains")
			h.logged(t, "logger", "")
			h.logged(t, "ip6tables", "false")
			h.cleanUp(t, "ws-1")
			require.Equal(t, test.drops, strings.Contains(h.read(t, "calls"), "iptables --wait -P FORWARD DROP\n"))
			require.Equal(t, test.drops, strings.Contains(h.read(t, "calls"), "sudo iptables -P FORWARD ACCEPT\n"), "the log says how to undo it")
			require.NotContains(t, h.read(t, "calls"), "ip6tables --wait -P", "this Docker does not manage IPv6")
		})
	}
}

func TestCleanUp_SetsIPv6PolicyOnlyIfDockerHasIPv6Network(t *testing.T) {
	t.Parallel()
	const (
		ipv4, ipv6 = "proc/sys/net/ipv4/conf/all/forwarding", "proc/sys/net/ipv6/conf/all/forwarding"
		chains     = "-N DOCKER\n-A FORWARD -i eth0 -j ACCEPT\n-A DOCKER-FORWARD -j DOCKER-CT\n-A DOCKER-USER -i eth0 -j DROP\n"
		network    = "-A DOCKER ! -i docker0 -o docker0 -j DROP\n"
		linkLocal  = "fe800000000000000000000000000001 03 40 20 80  docker0\n"
		global     = "fd000000000000000000000000000001 03 40 00 80  "
	)
	for name, test := range map[string]struct {
		rules, address, settings   string
		ranBefore, drops, forwards bool
	}{
		"an IPv6 network":         {rules: chains + network, address: global + "docker0", drops: true, forwards: true},
		"only ip6tables":          {rules: chains + network, address: global + "docker0", settings: `{"iptables": false}`, drops: true, forwards: true},
		"no ip6tables":            {address: global + "docker0", forwards: true},
		"no IPv6 network":         {rules: chains, address: linkLocal + global + "eth0"},
		"a further network":       {ranBefore: true, rules: chains, address: linkLocal},
		"a further one with IPv6": {ranBefore: true, rules: chains + network, address: global + "virbr0", drops: true, forwards: true},
		"a bridge of Podman":      {ranBefore: true},
		"one with IPv6":           {ranBefore: true, address: global + "virbr0", forwards: true},
		"IPv6 only for the VMs":   {rules: chains, address: global + "virbr0", forwards: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newWorkstation(t, os.Getenv("PATH"))
			h.write(t, ipv4, "0\n")
			h.write(t, ipv6, "0\n")
			if test.ranBefore {
				h.touch(t, dockerBridge)
			}
			h.lend(t, Join{})
			h.write(t, ipv4, "1\n")
			h.write(t, ipv6, "1\n")
			h.touch(t, dockerBridge, "sys/class/net/virbr0/bridge/stp_state")
			h.write(t, "proc/net/if_inet6", test.address+"\n")
			h.write(t, "etc/docker/daemon.json", test.settings)
			h.write(t, "chains", test.rules)
			h.logged(t, "ip6tables", "grep . chains")
			h.logged(t, "logger", "")
			h.cleanUp(t, "ws-1")
			require.Equal(t, test.drops, strings.Contains(h.read(t, "calls"), "ip6tables --wait -P FORWARD DROP\n"))
			require.Equal(t, test.drops, strings.Contains(h.read(t, "calls"), "sudo ip6tables -P FORWARD ACCEPT\n"))
			require.Equal(t, test.forwards, h.read(t, ipv6) == "1\n", "the host is no router unless a bridge needs that")
			require.Equal(t, "1\n", h.read(t, ipv4))
		})
	}
}
