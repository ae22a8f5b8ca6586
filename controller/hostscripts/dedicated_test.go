package hostscripts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	nodeMAC   = "02:00:5e:00:53:01"
	usualDHCP = "dhcp 'router 192.0.2.1' 'dns 192.0.2.1';"
)

// newDedicatedHost returns a host that is prepared for a dedicated IP, and whose pauses are short.
func newDedicatedHost(t *testing.T) *host {
	t.Helper()
	h := newWorkstation(t, os.Getenv("PATH")+":/usr/sbin:/sbin")
	h.program(t, "modprobe", "exit 1")
	h.program(t, "sleep", "exec /bin/sleep 0.1")
	status, output := h.joinAs(t, Join{MACAddress: nodeMAC})
	require.Zero(t, status, output)
	return h
}

// inOffice runs commands of testdata/office.sh with real interfaces and a real DHCP client, and
// returns their standard output.
func (h host) inOffice(t *testing.T, commands string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	var log strings.Builder
	run := func(args ...string) ([]byte, error) {
		flags := []string{"--map-root-user", "--mount", "--net", "--pid", "--kill-child", "--mount-proc", "sh"}
		command := exec.CommandContext(ctx, "unshare", append(flags, args...)...)
		command.Env, command.Stderr = []string{"PATH=" + h.path}, &log
		return command.Output()
	}
	if _, err := run("-ec", "mount -t sysfs -o ro sysfs /sys; busybox udhcpd --help; "+
		"ip link add lan type bridge; ip link add link lan type macvlan; ip link add type veth"); err != nil {
		require.Empty(t, os.Getenv("CI"), "%v: %s", err, &log)
		t.Skipf("needs user namespaces, macvlan, ip and busybox: %v: %s", err, &log)
	}
	output, err := run("testdata/office.sh", h.root, commands)
	require.NoError(t, err, "%s\n%s", output, &log)
	return strings.TrimSpace(string(output))
}

func TestDedicated_FollowsLeaseAndUplink(t *testing.T) {
	t.Parallel()
	long(t)
	const (
		withRoutes = "dhcp 'router 192.0.2.1' 'dns 192.0.2.1' 'staticroutes 198.51.100.0/24 192.0.2.2, 203.0.113.0/24 0.0.0.0';"
		lease      = " ip=192.0.2.101 mask=24 router=192.0.2.1 dns=192.0.2.1"
		kept       = "The Node keeps 192.0.2.100/24 until its lease expires\n"
		lost       = "The lease of 192.0.2.100/24 is lost, because %s; the Node is offline until the next lease\n"
	)
	for name, test := range map[string]struct{ commands, want string }{
		"classless routes": {
			withRoutes + "lend; routes",
			"default via 192.0.2.1\n192.0.2.0/24\n198.51.100.0/24 via 192.0.2.2\n203.0.113.0/24",
		},
		"a classless default route overrides the router": {
			"dhcp 'router 192.0.2.1' 'dns 192.0.2.1' 'staticroutes 0.0.0.0/0 192.0.2.3'; lend; routes",
			"default via 192.0.2.3\n192.0.2.0/24",
		},
		"search list": {
			"dhcp 'router 192.0.2.1' 'dns 192.0.2.1 192.0.2.2' 'search a.test b.test' 'domain b.test'; lend; cat $state/resolv.conf",
			"nameserver 192.0.2.1\nnameserver 192.0.2.2\nsearch a.test b.test",
		},
		"one domain in option 15": {
			"dhcp 'router 192.0.2.1' 'dns 192.0.2.1' 'domain bad.test'; lend; tail -n 1 $state/resolv.conf",
			"search bad.test",
		},
		"udhcpc has rejected option 15": {
			usualDHCP + "lend; event renew" + lease + " search=a.test domain=bad | cut -d , -f 1; tail -n 1 $state/resolv.conf",
			"DHCP option 15 is ignored\nsearch a.test",
		},
		"a search list is only text": {
			usualDHCP + "lend; event renew" + lease + " 'search=* $(id)\na.test'; cat $state/resolv.conf",
			"nameserver 192.0.2.1\nsearch a.test",
		},
		"a renewal replaces the leased routes, and keeps k0s and its routes": {
			withRoutes + "lend; cluster ip route add 10.244.1.0/24 via 192.0.2.9; dhcp 'router 192.0.2.2 192.0.2.3' 'dns 192.0.2.53';" +
				"replug; await grep 192.0.2.53 $state/resolv.conf; routes; starts",
			"default via 192.0.2.2\n10.244.1.0/24 via 192.0.2.9\n192.0.2.0/24\nstart k0sworker",
		},
		"an incomplete renewal changes nothing": {
			usualDHCP + "lend; event renew ip=192.0.2.100 mask=24 | cut -d ';' -f 1; routes; cat $state/resolv.conf; starts",
			"The DHCP lease has no router\nThe DHCP lease has no name server\n" +
				"default via 192.0.2.1\n192.0.2.0/24\nnameserver 192.0.2.1\nstart k0sworker",
		},
		"an expired lease": {
			usualDHCP + "lend; event renew" + lease + " ip=192.0.2.100 lease=0; event deconfig; routes; event bound" + lease + "; starts",
			fmt.Sprintf(lost, "no DHCP server has renewed it") + "start k0sworker\nrestart k0sworker",
		},
		"a valid lease outlasts a silent server": {
			usualDHCP + "lend; event deconfig; event leasefail | tail -n 1; routes; event bound" + lease + " ip=192.0.2.100; starts",
			kept + kept + "default via 192.0.2.1\n192.0.2.0/24\nstart k0sworker",
		},
		"a kept lease expires while the server is silent": {
			usualDHCP + "lend; event deconfig; echo 0 >$state/expiry; event leasefail | tail -n 1; routes; starts",
			kept + fmt.Sprintf(lost, "no DHCP server has renewed it") + "start k0sworker",
		},
		"a kept lease is refused, which udhcpc reports without deconfig": {
			usualDHCP + "lend; event deconfig; event nak; routes; starts",
			kept + fmt.Sprintf(lost, "the DHCP server has refused to renew it") + "start k0sworker",
		},
		"a kept lease is replaced on another network": {
			usualDHCP + "lend; event deconfig; event bound" + lease + "; cat $state/address; starts",
			kept + "192.0.2.101/24\nstart k0sworker\nrestart k0sworker",
		},
		"a refused lease, and then one without a router": {
			usualDHCP + "lend; event nak; event deconfig; event bound" + lease + " router= | tail -n 1; starts",
			fmt.Sprintf(lost, "the DHCP server has refused to renew it") + "k0s waits for a lease with a router and a name server\nstart k0sworker",
		},
		"an uplink without a carrier is skipped": {
			usualDHCP + "plug 1; office ip link set port0 down; lend; cat $state/address",
			"192.0.2.100/24",
		},
		"the uplink changes": {
			usualDHCP + "plug 1; lend; office ip link set port0 down; service_ends",
			"The uplink has changed from eth0 to eth1\nstatus 1",
		},
		"the host's network does not change, and the service ends with the record": {
			usualDHCP + "host_network >/run/before; try | cut -c 1; lend; host_network | diff /run/before -; rm -r $record; service_ends; test ! -e $state",
			"0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, test.want, newDedicatedHost(t).inOffice(t, test.commands))
		})
	}
}

func TestDedicated_FailedJoinNamesCauseAndCleansUp(t *testing.T) {
	t.Parallel()
	long(t)
	const original = `cd "$OLDPWD"; PATH=${PATH#*:}; exec "${0##*/}" "$@"`
	for cause, test := range map[string]struct {
		status                    int
		commands, program, script string
	}{
		nodeMAC + " on eth0 gets no DHCP lease": {StatusNoLease, "", "busybox", `[ "$1" != udhcpc ] || set -- "$@" -t 1 -T 1;` + original},
		"needs udhcpc":                          {StatusNoDHCPClient, "", "busybox", "echo sh"},
		"has a carrier":                         {StatusNoUplink, "office ip link set port0 down;", "", ""},
		"has no router":                         {StatusNoRouter, "dhcp 'dns 192.0.2.1';", "", ""},
		"has no name server":                    {StatusNoNameServer, "dhcp 'router 192.0.2.1';", "", ""},
		"needs systemd 242":                     {StatusOldSystemd, "", "systemctl", "echo systemd 241"},
		"no macvlan interface":                  {StatusNoMacvlan, "ip link add br0 type bridge; ip link set eth0 master br0;", "", ""},
	} {
		t.Run(fmt.Sprint(test.status), func(t *testing.T) {
			t.Parallel()
			h := newDedicatedHost(t)
			if test.program != "" {
				h.program(t, test.program, test.script)
			}
			require.Regexp(t, fmt.Sprintf("^%d .*%s", test.status, cause), h.inOffice(t, test.commands+"try; test ! -e $state"))
			for path := range h.tree(t) {
				require.NotRegexp(t, "5spot-(host|network)", path)
			}
		})
	}
}

func TestDedicated_BindsK0sToNamespaceUntilCleanUp(t *testing.T) {
	t.Parallel()
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, "proc/net/tcp", "0: 00000000:280A 00000000:0000 0A 0\n")
	h.program(t, "nft", "")
	before := h.tree(t)
	h.lend(t, Join{MACAddress: nodeMAC, Isolation: "Full", KubeletPort: "10250"}) // with that port in use
	require.Contains(t, h.read(t, unitPath+".d/10-5spot-network.conf"), "\nNetworkNamespacePath=/run/5spot-network/namespace\n")
	h.cleanUp(t, "ws-1")
	require.Contains(t, h.read(t, "calls"), "systemctl stop 5spot-network.service")
	require.Equal(t, before, h.tree(t))
}

func TestDedicated_CleanUpDoesNotStopK0sOfOwner(t *testing.T) {
	t.Parallel()
	h := newDedicatedHost(t)
	h.write(t, unitPath, "ExecStart=k0s worker\n")
	h.cleanUp(t, "ws-1")
	require.NotContains(t, h.read(t, "calls"), "stop 5spot-network.service")
	require.False(t, h.has("etc/systemd/system/5spot-network.service"))
}

// Objects that were stored with the sample of 1.5.0 bring a unit of the same name, and call no-address.
func TestPastedScript_KeepsItsUnitAndExitStatus(t *testing.T) {
	t.Parallel()
	const unit = "etc/systemd/system/5spot-network.service"
	h := newWorkstation(t, os.Getenv("PATH"))
	h.write(t, ownNetworkPath, ownNetwork)
	h.write(t, unit, "of the user")
	h.program(t, "nft", "")
	status, output := h.joinAs(t, Join{Isolation: "Full"})
	require.Zero(t, status, output)
	status, output = h.sh(t, h.root+"/var/lib/5spot-host/start.sh", "no-address", h.root)
	require.Equal(t, StatusNoAddress, status, output)
	require.Equal(t, "of the user", h.read(t, unit))
}
