package hostscripts

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

const officeResolver = "search office.test\nnameserver 192.0.2.53\n"

func resolverOf(sandbox string) string {
	return "var/lib/k0s/containerd/io.containerd.grpc.v1.cri/sandboxes/" + sandbox + "/resolv.conf"
}

// setFamilies shows in /proc that a pod has the IP families "4", "6" or "46".
func (h host) setFamilies(t *testing.T, process *exec.Cmd, families string) {
	t.Helper()
	routes := "Iface\tDestination\tGateway\n"
	addresses := "00000000000000000000000000000001 01 80 10 80       lo\n" +
		"fe800000000000000000000000000002 02 40 20 80     eth0\n"
	if strings.Contains(families, "4") {
		routes += "eth0\t00000000\t0100F40A\n"
	}
	if strings.Contains(families, "6") {
		addresses += "fd000000000000000000000000000002 02 40 00 80     eth0\n"
	}
	h.write(t, fmt.Sprintf("proc/%d/net/route", process.Process.Pid), routes)
	h.write(t, fmt.Sprintf("proc/%d/net/if_inet6", process.Process.Pid), addresses)
}

// runPod adds a container whose process is named coredns, as containerd describes it. It has both
// IP families.
func (h host) runPod(t *testing.T, sandbox, namespace, name, resolver string) *exec.Cmd {
	t.Helper()
	process, bundle := sleeper(t), "run/k0s/containerd/io.containerd.runtime.v2.task/k8s.io/c"+sandbox
	const disguise = `"\"io.kubernetes.cri.sandbox-namespace\":\"kube-system\""`
	h.write(t, bundle+"/config.json", fmt.Sprintf(`{"process":{"args":[%s]},"annotations":{"io.kubernetes.cri.sandbox-id":%q,`+
		`"io.kubernetes.cri.sandbox-name":%q,"io.kubernetes.cri.sandbox-namespace":%q}}`, disguise, sandbox, name, namespace))
	h.write(t, bundle+"/init.pid", strconv.Itoa(process.Process.Pid))
	h.write(t, fmt.Sprintf("proc/%d/comm", process.Process.Pid), "coredns\n")
	h.write(t, resolverOf(sandbox), resolver)
	h.setFamilies(t, process, "46")
	return process
}

// wasReloaded ends a process, and reports whether SIGUSR1 has done that before.
func wasReloaded(t *testing.T, process *exec.Cmd) bool {
	t.Helper()
	require.NoError(t, process.Process.Signal(syscall.SIGTERM))
	require.Error(t, process.Wait())
	return process.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGUSR1
}

// newHostInOffice returns a lent host whose k0s has started with the name server of the office.
func newHostInOffice(t *testing.T, path string) *host {
	t.Helper()
	h := newWorkstation(t, path)
	h.write(t, "etc/resolv.conf", officeResolver)
	h.lend(t, Join{})
	status, output := h.sh(t, h.root+"/var/lib/5spot-host/protect.sh", "once", h.root)
	require.Zero(t, status, output)
	return h
}

func TestResolver_GivesNewNameServersOnlyToCoreDNS(t *testing.T) {
	t.Parallel()
	onEachShell(t, func(t *testing.T, path string) {
		h := newHostInOffice(t, path)
		coreDNS := h.runPod(t, "a0", "kube-system", "coredns-1", officeResolver)
		others := map[string]*exec.Cmd{
			"b0": h.runPod(t, "b0", "tenant", "coredns-1", officeResolver),
			"c0": h.runPod(t, "c0", "kube-system", "metrics-server-1", officeResolver),
		}
		h.write(t, "etc/resolv.conf", "nameserver 127.0.0.1\r\nnameserver 198.51.100.1\r\nnameserver 2001:db8::1\r\n")
		require.Equal(t, 1, strings.Count(h.protectFor(t, 3), "Giving CoreDNS"), "once for each change")
		require.Equal(t, "search office.test\nnameserver 198.51.100.1\nnameserver 2001:db8::1\n", h.read(t, resolverOf("a0")))
		require.True(t, wasReloaded(t, coreDNS))
		for sandbox, process := range others {
			require.Equal(t, officeResolver, h.read(t, resolverOf(sandbox)))
			require.False(t, wasReloaded(t, process), sandbox)
		}
	})
}

func TestResolver_LeavesCoreDNSAlone(t *testing.T) {
	long(t)
	t.Parallel()
	for name, test := range map[string]struct{ ofHost, ofPod, flag string }{
		"no change":               {officeResolver, officeResolver, ""},
		"no name server":          {"search home.test\n", officeResolver, ""},
		"only a local cache":      {"nameserver 127.0.0.53\nnameserver ::1\n", officeResolver, ""},
		"servers of its own":      {"nameserver 198.51.100.1\n", officeResolver + "nameserver 203.0.113.9\n", ""},
		"those of a dedicated IP": {"nameserver 198.51.100.1\n", officeResolver, ResolverFlag},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHostInOffice(t, os.Getenv("PATH"))
			h.write(t, unitPath, strings.Replace(h.read(t, unitPath), "--hostname", test.flag+`\x20--hostname`, 1))
			h.write(t, "run/5spot-network/resolv.conf", officeResolver)
			coreDNS := h.runPod(t, "a0", "kube-system", "coredns-1", test.ofPod)
			h.write(t, "etc/resolv.conf", test.ofHost)
			h.protectFor(t, 1)
			require.Equal(t, test.ofPod, h.read(t, resolverOf("a0")))
			require.False(t, wasReloaded(t, coreDNS))
		})
	}
}

// resolverWith returns a resolv.conf with name servers that are separated by spaces.
func resolverWith(servers string) string {
	return "nameserver " + strings.ReplaceAll(servers, " ", "\nnameserver ") + "\n"
}

func TestResolver_GivesCoreDNSOnlyServersOfItsIPFamilies(t *testing.T) {
	t.Parallel()
	const office, threeIPv6 = "192.0.2.53 fd00::53", "fd00::1 fd00::2 fd00::3"
	onEachShell(t, func(t *testing.T, path string) {
		h := newWorkstation(t, path)
		h.write(t, "etc/resolv.conf", resolverWith(office))
		h.lend(t, Join{})
		h.protect(t, "once")
		for name, test := range map[string]struct{ families, ofHost, want string }{
			"IPv4 pod, no change":        {"4", office, office},
			"IPv4 pod, only IPv6":        {"4", "127.0.2.2 fd00::1", office},
			"IPv4 pod, IPv6 comes first": {"4", threeIPv6 + " 198.51.100.1", "198.51.100.1"},
			"IPv6 pod, only IPv4":        {"6", "198.51.100.1", office},
			"IPv6 pod, both":             {"6", "198.51.100.1 fd00::1", "fd00::1"},
			"dual-stack pod, only IPv4":  {"46", "198.51.100.1", "198.51.100.1"},
			"dual-stack pod, four":       {"46", threeIPv6 + " 198.51.100.1", threeIPv6},
			"pod without a network":      {"", "198.51.100.1 fd00::1", office},
		} {
			coreDNS := h.runPod(t, "a0", "kube-system", "coredns-1", resolverWith(office))
			h.setFamilies(t, coreDNS, test.families)
			h.write(t, "etc/resolv.conf", resolverWith(test.ofHost))
			h.protectFor(t, 1)
			require.Equal(t, resolverWith(test.want), h.read(t, resolverOf("a0")), name)
			require.Equal(t, test.want != office, wasReloaded(t, coreDNS), name)
		}
	})
}

// A hard link stands in for the pod's bind mount, because both keep the inode.
func TestResolver_FollowsEachChangeInTheFileThatIsMounted(t *testing.T) {
	t.Parallel()
	h := newHostInOffice(t, os.Getenv("PATH"))
	h.runPod(t, "a0", "kube-system", "coredns-1", officeResolver)
	require.NoError(t, os.Link(h.root+"/"+resolverOf("a0"), h.root+"/in-pod"))
	for _, server := range []string{"198.51.100.1", "203.0.113.1"} {
		h.write(t, "etc/resolv.conf", resolverWith(server))
		h.protectFor(t, 1)
		require.Equal(t, "search office.test\n"+resolverWith(server), h.read(t, "in-pod"))
	}
}

func TestResolver_SkipsContainerWithoutPID(t *testing.T) {
	t.Parallel()
	h := newHostInOffice(t, os.Getenv("PATH"))
	coreDNS := h.runPod(t, "a0", "kube-system", "coredns-1", officeResolver)
	require.NoError(t, os.Remove(h.root+"/run/k0s/containerd/io.containerd.runtime.v2.task/k8s.io/ca0/init.pid"))
	// Without a PID, the path of the pod's network is that of the host's.
	require.NoError(t, os.Rename(fmt.Sprintf("%s/proc/%d/net", h.root, coreDNS.Process.Pid), h.root+"/proc/net"))
	h.write(t, "etc/resolv.conf", resolverWith("2001:db8::53"))
	h.protectFor(t, 1)
	require.Equal(t, officeResolver, h.read(t, resolverOf("a0")))
}
