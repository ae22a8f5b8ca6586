package hostscripts

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCleanUp_SetsPolicyOnlyIfDockerWouldHave(t *testing.T) {
	long(t)
	t.Parallel()
	const bridge = "sys/class/net/docker0/bridge/stp_state"
	for name, test := range map[string]struct {
		forwarding, settings, arguments string
		ranBefore, lacksChains, drops   bool
	}{
		"started during the loan": {drops: true},
		"other settings":          {settings: `{"iptables": true, "ip-forward-no-drop": false}`, arguments: "--ip-forward-no-drop=false", drops: true},
		"forwarding was on":       {forwarding: "1"},
		"ran before the join":     {ranBefore: true},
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
				h.touch(t, bridge)
			}
			h.lend(t, Join{})
			h.touch(t, bridge)
			h.write(t, "etc/docker/daemon.json", test.settings)
			h.runs(t, "dockerd", "/usr/bin/dockerd", test.arguments)
			if !test.lacksChains {
				h.touch(t, "chains")
			}
			h.logged(t, "iptables", "[ -e chains ]")
			h.logged(t, "ip6tables", "false")
			h.cleanUp(t, "ws-1")
			require.Equal(t, test.drops, strings.Contains(h.read(t, "calls"), "iptables --wait -P FORWARD DROP\n"))
			require.NotContains(t, h.read(t, "calls"), "ip6tables --wait -P", "this Docker does not manage IPv6")
		})
	}
}
