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

// runPod adds a container whose process is named coredns, as containerd describes it.
func (h host) runPod(t *testing.T, sandbox, namespace, name, resolver string) *exec.Cmd {
	t.Helper()
	process, bundle := sleeper(t), "run/k0s/containerd/io.containerd.runtime.v2.task/k8s.io/c"+sandbox
	const disguise = `"\"io.kubernetes.cri.sandbox-namespace\":\"kube-system\""`
	h.write(t, bundle+"/config.json", fmt.Sprintf(`{"process":{"args":[%s]},"annotations":{"io.kubernetes.cri.sandbox-id":%q,`+
		`"io.kubernetes.cri.sandbox-name":%q,"io.kubernetes.cri.sandbox-namespace":%q}}`, disguise, sandbox, name, namespace))
	h.write(t, bundle+"/init.pid", strconv.Itoa(process.Process.Pid))
	h.write(t, fmt.Sprintf("proc/%d/comm", process.Process.Pid), "coredns\n")
	h.write(t, resolverOf(sandbox), resolver)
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
