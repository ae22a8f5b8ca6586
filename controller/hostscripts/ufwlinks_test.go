package hostscripts

import (
	"cmp"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// vpnHost is a workstation with ufw. It has eth0 with the default route, and tailscale0, on which the
// firewall accepts everything. By default k0smotron logs in through eth0, and uses sudo.
type vpnHost struct {
	// rules are those of ufw, and routes are further routes.
	rules, routes string
	// login is SSH_CONNECTION.
	login string
	// inVPN is a name that resolves to the address of tailscale0.
	inVPN          string
	nodeIPs        []string
	systemHostname bool
}

const fakeIP = `case $* in
"-o address show") printf '%s\n' '1: lo    inet 127.0.0.1/8 scope host lo' '2: eth0    inet 192.0.2.21/24 scope global eth0' \
  '3: tailscale0    inet 100.64.0.21/32 scope global tailscale0' '3: tailscale0    inet6 fd7a::21/128 scope global' ;;
"-o -4 route show table all") grep -v :: routes ;;
"-o -6 route show table all") grep :: routes ;;
"route get 127."*) echo "local $3 dev lo src 127.0.0.1" ;;
"route get 100."*) echo "$3 dev tailscale0 table 52 src 100.64.0.21" ;;
"route get "*) echo "$3 dev eth0 src 192.0.2.21" ;;
esac`

// refuses runs the join of a cluster whose API server is api.example.org.
func (v vpnHost) refuses(t *testing.T, path string) bool {
	t.Helper()
	h := newHost(t, path)
	ufw{ip: "-A ufw-before-input -i tailscale0 -j ACCEPT\n" + v.rules}.install(t, &h)
	h.write(t, "routes", "default via 192.0.2.1 dev eth0 metric 100\n100.64.0.50 dev tailscale0 table 52\n"+v.routes+"\n")
	h.program(t, "ip", fakeIP)
	h.program(t, "getent", `if [ "$2" = "`+v.inVPN+`" ]; then echo "100.64.0.21     STREAM $2"; else echo "127.0.0.1       STREAM $2"; fi`)
	join := withBGP(CheckIPv6Filter)
	join.Machine, join.Token, join.NodeIPs, join.SystemHostname = "lent-1", "/etc/k0s.token", v.nodeIPs, v.systemHostname
	for _, file := range JoinFiles(join) {
		h.write(t, file.Path, file.Content)
	}
	h.write(t, "sudo", `(unset SSH_CONNECTION; exec "$@"); exit $?`)
	status, output := h.sh(t, "-c", `echo "server: https://api.example.org:6443" | gzip | base64 >"$1/etc/k0s.token"
SSH_CONNECTION=$2 sh "$1/sudo" sh "$1`+directory+`/join.sh" "$1"`, "sshd", h.root, cmp.Or(v.login, "192.0.2.50 40000 192.0.2.21 22"))
	require.Contains(t, []int{0, StatusFirewallAtRisk}, status, output)
	require.Equal(t, status != 0, strings.Contains(output, "ufw blocks port 179"), output)
	return status != 0
}

func TestUfw_RefusesIfOnlyAnotherInterfaceIsOpen(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		for name, host := range map[string]vpnHost{
			"Tailscale":              {},
			"bridges of VMs":         {rules: "-A ufw-user-input -i virbr+ -j ACCEPT"},
			"all but the uplink":     {rules: "-A ufw-user-input ! -i eth0 -j ACCEPT"},
			"deny on the uplink":     {rules: ":INPUT ACCEPT [0:0]\n-A ufw-user-input -i eth0 -j DROP"},
			"login through a tunnel": {login: "127.0.0.1 40000 127.0.0.1 22"},
			"--node-ip in the LAN":   {nodeIPs: []string{"192.0.2.21"}, inVPN: "lent-1"},
		} {
			require.True(t, host.refuses(t, path), name)
		}
	})
}

func TestUfw_JoinsIfNodesMayConnectAtAnOpenInterface(t *testing.T) {
	long(t)
	t.Parallel()
	hostname, err := os.Hostname()
	require.NoError(t, err)
	const bond = "-A ufw-user-input -i bond0 -j ACCEPT"
	for name, host := range map[string]vpnHost{
		"open uplink":            {rules: "-A ufw-user-input -i eth0 -j ACCEPT"},
		"wildcard":               {rules: "-A ufw-user-input -i eth+ -j ACCEPT"},
		"second default route":   {rules: bond, routes: "default via 198.51.100.1 dev bond0 metric 600"},
		"second next hop":        {rules: bond, routes: "default metric 5 \\\tnexthop via 192.0.2.1 dev eth0 \\\tnexthop via 198.51.100.1 dev bond0"},
		"default route of IPv6":  {rules: bond, routes: "default via fe80::1 dev bond0 proto ra"},
		"exit node":              {routes: "default dev tailscale0 table 52"},
		"half a default route":   {routes: "0.0.0.0/1 via 100.64.0.1 dev tailscale0"},
		"login at the VPN":       {login: "fd7a::50 40000 fd7a::21 22"},
		"login from the VPN":     {login: "100.64.0.50 40000 192.0.2.21 22"},
		"unknown login":          {login: " "},
		"API server in the VPN":  {inVPN: "api.example.org"},
		"Node's name in the VPN": {inVPN: "lent-1"},
		"host's name in the VPN": {inVPN: hostname, systemHostname: true},
		"--node-ip in the VPN":   {nodeIPs: []string{"192.0.2.21", "fd7a::21"}},
		"unknown --node-ip":      {nodeIPs: []string{UnknownNodeIP}},
	} {
		require.False(t, host.refuses(t, os.Getenv("PATH")), name)
	}
}
