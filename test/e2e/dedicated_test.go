package e2e

import (
	"encoding/json"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/systemdnode"
)

// stubResolver is the file to which /etc/resolv.conf links on a host with systemd-resolved.
const stubResolver = "/var/lib/resolve/stub-resolv.conf"

func TestDedicatedIP_WithTheSample(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s, lan := newHostInOffice(t)
	before := s.network()
	var dhcp *process.Process
	var leased string
	s.runSteps([]step{
		{"without DHCP the join fails with that cause, and leaves the host clean", func(s *environment) {
			s.lendWith(s.likeSample(samples + "/scheduledmachine-own-address.yaml"))
			s.await("the join has failed", func() bool { return strings.Contains(s.machine().Status.Message, "no dedicated IP: no DHCP server") })
			require.Contains(s, s.onHost("journalctl", "-t", "5spot-join"), "on br0 gets no DHCP lease")
			s.await("the host is clean", s.lacksOwnAddress) // between two attempts
			require.Nil(s, s.node())
		}},
		{"it joins under a leased address, and the network of the host is as before", func(s *environment) {
			dhcp = lan.startDHCP(t)
			s.await("the agent is armed", func() bool { _, _ = s.host.Output("rm", "-f", "/run/5spot-join-failed"); return s.armed() })
			leased = s.nodeAddress()
			require.GreaterOrEqual(s, netip.MustParseAddr(leased).Compare(netip.MustParseAddr(firstLease)), 0, leased)
			require.Equal(s, before, s.network())
			mac := strings.ReplaceAll(s.node().Labels[v1beta1.MACAddressLabel], "-", ":")
			require.Contains(s, s.inCluster("ip", "link", "show", "cluster0"), "link/ether "+mac+" ")
			require.NotEqual(s, "infinity", s.unit("kubepods.slice", "TasksMax"))
		}},
		{"k0s keeps its name server when the host replaces its own", (*environment).keepsItsNameServer},
		{"it renews its lease after a loss of the link", func(s *environment) {
			k0s, leases := s.unit("k0sworker", "MainPID"), strings.Count(dhcp.Log(), "sending ACK")
			s.onHost("sh", "-ec", "ip link set eth0 down; until grep -qx 0 /sys/class/net/br0/carrier; do sleep 0.1; done; ip link set eth0 up")
			s.await("the lease is renewed", func() bool { return strings.Count(dhcp.Log(), "sending ACK") > leases })
			require.Equal(s, k0s, s.unit("k0sworker", "MainPID"))
		}},
		{"after a boot with a late uplink it has the same address", func(s *environment) {
			s.onHost("ip", "route", "delete", "default")
			s.container.Stop()
			s.container.Start() // fails if the boot waits for the uplink
			require.Equal(s, "inactive", s.unit("k0sworker", "ActiveState"))
			s.onHost("ip", "route", "add", "default", "via", gateway)
			s.applyBoundPods("java", 1)
			s.await("a new pod runs", func() bool { return s.runs("java") && s.armed() })
			require.Contains(s, s.inCluster("ip", "-4", "address"), " "+leased+"/24 ")
		}},
		{"its pods end with its interface, and start again with the next", func(s *environment) {
			var installer string
			installerRuns := func() bool {
				pid, err := s.host.Output("pgrep", "--oldest", "--full", "5spot-reclaim-agen[t] sync")
				installer = pid
				return err == nil
			}
			s.await("the pod runs", installerRuns)
			s.inCluster("ip", "link", "delete", "cluster0")
			s.await("the pod has ended", func() bool { _, err := s.host.Output("test", "-e", "/proc/"+installer); return err != nil })
			s.await("it runs again", installerRuns)
		}},
		{"a reclaim leaves nothing", func(s *environment) { s.reclaimRestores(before) }},
	})
}

func TestDedicatedIP_WithThePastedScript(t *testing.T) {
	slow.Test(t, "boots a host with systemd")
	t.Parallel()
	s, lan := newHostInOffice(t)
	before := s.network()
	lan.startDHCP(t)
	s.lendWith(s.likeSample("../../controller/k0smotron/testdata/pasted-script.yaml"))
	s.await("the agent is armed", s.armed)
	require.Contains(s, s.inCluster("ip", "-4", "address", "show", "cluster0"), " "+s.nodeAddress()+"/24 ")
	require.Equal(s, before, s.network())
	s.reclaimRestores(before)
}

func (s *environment) reclaimRestores(network string) {
	s.onHost("systemctl", "start", "owner")
	s.await("the Machine is gone", func() bool { return s.remoteMachine().GetName() == "" })
	s.awaitCleanHost()
	require.True(s, s.lacksOwnAddress())
	require.Equal(s, network, s.network())
}

// newHostInOffice is newEnvironment with a host that has a LAN and a name server on 127.0.0.53.
func newHostInOffice(t testing.TB) (*environment, office) {
	t.Helper()
	binaries := controlplane.RequireNode(t)
	s, lan := &environment{TB: t, ssh: systemdnode.NewSSH(t)}, newOffice(t)
	s.ssh.Host = hostInOffice
	s.startClusters()
	_, api := s.childAddress()
	lan.serve(t, api)
	lan.reach(t, strconv.Itoa(s.ssh.Port))
	options := containerOptions(t, s.ssh, binaries, agentImage(t))
	furnish := options.Furnish
	options.Packages = []string{"nftables"}
	options.Network, options.Furnish = lan.host, func(root string) {
		furnish(root)
		furnishOffice(t, root, api)
	}
	s.container = bootContainerWith(t, options)
	s.host = s.container
	s.installSoftware()
	return s, lan
}

// furnishOffice writes the resolver, and two proxies: the certificate of the API server is only valid
// for the loopback address, of which the host and k0s each have their own.
func furnishOffice(t testing.TB, root, api string) {
	const units = "etc/systemd/system/"
	proxy := "[Service]\nExecStart=systemd-socket-activate --listen=127.0.0.1:" + api + " /lib/systemd/systemd-socket-proxyd " + gateway + ":" + api + "\n"
	systemdnode.WriteFiles(t, root, map[string]string{
		stubResolver:                           "nameserver 127.0.0.53\n",
		units + "api.service":                  proxy,
		units + "multi-user.target.d/api.conf": "[Unit]\nWants=api.service\n",
		units + "api-for-k0s.service": proxy + "NetworkNamespacePath=/run/5spot-network/namespace\n" +
			"[Unit]\nPartOf=k0sworker.service\nAfter=5spot-network.service\nConditionPathExists=/run/5spot-network/bound\n",
		units + "k0sworker.service.d/api.conf": "[Unit]\nWants=api-for-k0s.service\n",
	})
	require.NoError(t, os.Remove(filepath.Join(root, "etc/resolv.conf")))
	require.NoError(t, os.Symlink(stubResolver, filepath.Join(root, "etc/resolv.conf")))
}

func (s *environment) likeSample(path string) func(*v1beta1.ScheduledMachineSpec) {
	return func(spec *v1beta1.ScheduledMachineSpec) { s.mergeSample(spec, path) }
}

// mergeSample adds a sample's settings to the commands and arguments that the test's host needs.
func (s *environment) mergeSample(spec *v1beta1.ScheduledMachineSpec, path string) {
	var sample v1beta1.ScheduledMachine
	require.NoError(s, yaml.UnmarshalStrict([]byte(read(s, path)), &sample))
	var bootstrap, ofTest map[string]any
	require.NoError(s, json.Unmarshal(sample.Spec.BootstrapSpec.Spec.Raw, &bootstrap))
	require.NoError(s, json.Unmarshal(spec.BootstrapSpec.Spec.Raw, &ofTest))
	for field, name := range map[string]string{"args": "args", "preK0sCommands": "preStartCommands"} {
		further, _ := ofTest[name].([]any)
		given, _ := bootstrap[field].([]any)
		bootstrap[field] = slices.Concat(given, further)
	}
	// With hostIsolation Full, the cluster gets only the networks that the join has written.
	bootstrap["preK0sCommands"] = append(bootstrap["preK0sCommands"].([]any), "touch /etc/cni/net.d/10-host.conflist")
	bootstrap["preInstalledK0s"] = true
	raw, err := json.Marshal(bootstrap)
	require.NoError(s, err)
	spec.BootstrapSpec, spec.HostIsolation, spec.KillIfCommands = sample.Spec.BootstrapSpec, sample.Spec.HostIsolation, []string{"java"}
	spec.BootstrapSpec.Spec.Raw, spec.HostNetworking = raw, sample.Spec.HostNetworking
}

func (s *environment) keepsItsNameServer() {
	const leased = "nameserver " + gateway
	require.Equal(s, leased, s.inCluster("cat", "/etc/resolv.conf"))
	s.onHost("sh", "-ec", `cp "$0" "$0.new"; mv "$0.new" "$0"`, stubResolver)
	s.await("the file is mounted again", func() bool { return s.inCluster("cat", "/etc/resolv.conf") == leased })
	require.Equal(s, "nameserver 127.0.0.53", s.onHost("cat", "/etc/resolv.conf"))
}

func (s *environment) inCluster(command ...string) string {
	s.Helper()
	return s.onHost(append([]string{"nsenter", "--target", s.unit("k0sworker", "MainPID"), "--mount", "--net"}, command...)...)
}

// network returns the links, addresses, routes, rules and network settings of the host.
func (s *environment) network() string {
	s.Helper()
	return s.onHost("sh", "-ec", `ip link; ip address; ip route show table all; ip rule; ip netns
sysctl -a -r '^net\.(ipv[46]\.conf|bridge|mptcp)' 2>/dev/null`)
}

func (s *environment) lacksOwnAddress() bool {
	out, err := s.host.Output("find", "/etc", "/run", "/var/lib", "-maxdepth", "4", "-name", "5spot-network*", "-o", "-name", "*own-address*", "-o", "-name", "5spot-host")
	return err == nil && out == ""
}

func (s *environment) nodeAddress() string {
	for _, address := range s.node().Status.Addresses {
		if address.Type == corev1.NodeInternalIP {
			return address.Address
		}
	}
	return ""
}
