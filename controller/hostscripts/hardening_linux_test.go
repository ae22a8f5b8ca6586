package hostscripts

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	ipv4Forwarding = "proc/sys/net/ipv4/conf/all/forwarding"
	ipv6Forwarding = "proc/sys/net/ipv6/conf/all/forwarding"
)

// writeLater writes a file that is newer than the join, whatever the resolution of the clock.
func (h host) writeLater(t *testing.T, path, content string) {
	t.Helper()
	h.write(t, path, content)
	require.NoError(t, os.Chtimes(h.root+"/"+path, time.Time{}, time.Now().Add(time.Minute)))
}

func TestFull_KeepsPodsRoutedDespiteHardening(t *testing.T) {
	t.Parallel()
	const newBridge = `mkdir -p "$root/sys/class/net/virbr0/bridge"` + "\n"
	for name, test := range map[string]struct{ before, after, forwardingAndRedirects string }{
		"no new bridge":      {"", "", "0\n0"},
		"an earlier bridge":  {newBridge, "", "0\n0"},
		"a later bridge":     {"", newBridge, "1\n0"},
		"one after a reboot": {newBridge, `rmdir "$root/sys/class/net/kube-bridge"; protect once` + "\n", "1\n0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostWithRealIptables(t, Join{HasOwner: true, Isolation: "Full"})
			require.Equal(t, test.forwardingAndRedirects, h.inOffice(t, withForwarding+`forwarding 0; record_kernel; protect once; forwarding 1
mkdir "$root/sys/class/net/kube-bridge"
`+test.before+`configure a.conf 'net.ipv4.ip_forward = 0'; configure b.conf 'net.ipv4.conf.all.accept_redirects = 0'
all=/proc/sys/net/ipv4/conf/all; echo 0 | tee $all/forwarding $all/accept_redirects >/dev/null
closed pod 192.0.2.1:80
protect once; vpn_is_closed`+podsWork+test.after+`library 'restore_network || true'; cat $all/forwarding $all/accept_redirects`))
		})
	}
}

func TestProtect_TurnsForwardingOnOnlyBehindItsRule(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ isolation, before, nft, bridge, network, want string }{
		"the rule is loaded":  {"Full", "0", "", "kube-bridge", "kube-bridge", "1"},
		"a lower isolation":   {"Files", "0", "", "kube-bridge", "kube-bridge", "0"},
		"it forwarded before": {"Full", "1", "", "kube-bridge", "kube-bridge", "0"},
		"nft fails":           {"Full", "0", "exit 1", "kube-bridge", "kube-bridge", "0"},
		"no pod has started":  {"Full", "0", "", "docker0", "kube-bridge", "0"},
		"a second network":    {"Full", "0", "", "kube-bridge", "macvlan", "0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newFirewalledHost(t, os.Getenv("PATH"))
			h.write(t, ipv4Forwarding, test.before+"\n")
			h.lend(t, Join{Isolation: test.isolation})
			h.program(t, "nft", test.nft)
			h.touch(t, "sys/class/net/"+test.bridge+"/type")
			h.write(t, clustersNetworks+"10-pods.conflist", `{"name":"`+test.network+`"}`)
			h.write(t, ipv4Forwarding, "0\n")
			h.protectFor(t, 1)
			require.Equal(t, test.want+"\n", h.read(t, ipv4Forwarding))
		})
	}
}

func TestCleanUp_KeepsOnlyForwardingThatOwnerHasConfigured(t *testing.T) {
	t.Parallel()
	const path, ofNewLinks = "etc/sysctl.d/60-network.conf", "proc/sys/net/ipv4/conf/default/forwarding"
	onEachShell(t, func(t *testing.T, shell string) {
		for name, test := range map[string]struct {
			content string
			files   []string
			want    string
		}{
			"on":                 {"# router\r\n -net/ipv4/ip_forward\t=  1 \r\n", nil, "1\n1\n0\n"},
			"on for IPv6":        {"net.ipv6.conf.all.forwarding=1", nil, "0\n0\n1\n"},
			"off":                {"net.ipv4.ip_forward = 0\n;net.ipv4.ip_forward = 1\n", nil, "0\n0\n0\n"},
			"a file of the user": {"net.ipv4.ip_forward = 1\n", []string{"/" + path}, "0\n0\n0\n"},
		} {
			h, settings := newWorkstation(t, shell), []string{ipv4Forwarding, ofNewLinks, ipv6Forwarding}
			for _, setting := range settings {
				h.write(t, setting, "0\n")
			}
			h.lend(t, Join{Files: test.files})
			for _, setting := range settings {
				h.write(t, setting, "1\n")
			}
			h.writeLater(t, path, test.content)
			h.cleanUp(t, "ws-1")
			require.Equal(t, test.want, h.read(t, ipv4Forwarding)+h.read(t, ofNewLinks)+h.read(t, ipv6Forwarding), name)
		}
	})
}
