package e2e

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// Addresses in the office.
const (
	gateway, hostInOffice = "192.0.2.1", "192.0.2.2"
	firstLease, lastLease = "192.0.2.100", "192.0.2.199"
)

// office is a LAN without a way out. Its fields are the paths of the network namespaces of its router
// and of a host, whose uplink is the bridge br0.
type office struct{ router, host string }

func newOffice(t testing.TB) office {
	t.Helper()
	if _, err := exec.LookPath("busybox"); err != nil {
		controlplane.Unavailable(t, "busybox is not installed, which has the DHCP server (Debian package busybox)")
	}
	name := fmt.Sprint("5spot-office-", os.Getpid(), "-", t.Name())
	for _, namespace := range []string{name, name + "-host"} {
		run(t, "ip", "netns", "add", namespace)
		t.Cleanup(func() { _ = exec.Command("ip", "netns", "delete", namespace).Run() })
	}
	o := office{router: "/run/netns/" + name, host: "/run/netns/" + name + "-host"}
	run(t, "nsenter", "--net="+o.router, "sh", "-ec", "ip link add lan up type veth peer name eth0 netns "+o.host+
		"; ip address add "+gateway+"/24 dev lan")
	run(t, "nsenter", "--net="+o.host, "sh", "-ec", `echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6 # its addresses would change by themselves
ip link set lo up; ip link add br0 up type bridge; ip link set eth0 up master br0
ip address add `+hostInOffice+"/24 dev br0; ip route add default via "+gateway)
	return o
}

// startDHCP starts a DHCP server on the router.
func (o office) startDHCP(t testing.TB) *process.Process {
	t.Helper()
	config := filepath.Join(t.TempDir(), "udhcpd.conf")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, "interface lan\nstart %s\nend %s\nlease_file /dev/null\npidfile %s.pid\n"+
		"option subnet 255.255.255.0\noption router %s\noption dns %[4]s\n", firstLease, lastLease, config, gateway), 0o600))
	server, err := process.Start(exec.Command("nsenter", "--net="+o.router, "busybox", "udhcpd", "-f", "-a", "100", config))
	require.NoError(t, err)
	t.Cleanup(func() { server.End(syscall.SIGKILL) })
	return server
}

// serve makes a port on the loopback interface of this machine a port of the router.
func (o office) serve(t testing.TB, port string) {
	t.Helper()
	listener, err := inNamespace(o.router, func() (net.Listener, error) {
		return (&net.ListenConfig{}).Listen(t.Context(), "tcp4", net.JoinHostPort(gateway, port))
	})
	require.NoError(t, err)
	forward(t, listener, func() (net.Conn, error) {
		return (&net.Dialer{}).DialContext(t.Context(), "tcp4", net.JoinHostPort(address, port))
	})
}

// reach makes a port of the host a port on the loopback interface of this machine.
func (o office) reach(t testing.TB, port string) {
	t.Helper()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp4", net.JoinHostPort(address, port))
	require.NoError(t, err)
	forward(t, listener, func() (net.Conn, error) {
		return inNamespace(o.router, func() (net.Conn, error) {
			return (&net.Dialer{}).Dial("tcp4", net.JoinHostPort(hostInOffice, port)) // the test's context ends before the clean-up
		})
	})
}

func forward(t testing.TB, listener net.Listener, dial func() (net.Conn, error)) {
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go splice(client, dial)
		}
	}()
}

func splice(client net.Conn, dial func() (net.Conn, error)) {
	defer client.Close()
	server, err := dial()
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	_, _ = io.Copy(client, server)
}

// inNamespace opens a socket in a network namespace. The thread has to return from there: if it ended,
// the kernel would kill the programs that it has started for any test.
func inNamespace[T any](path string, open func() (T, error)) (socket T, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return socket, err
	}
	defer home.Close()
	namespace, err := os.Open(path)
	if err != nil {
		return socket, err
	}
	defer namespace.Close()
	if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
		return socket, err
	}
	socket, err = open()
	utilruntime.Must(unix.Setns(int(home.Fd()), unix.CLONE_NEWNET))
	return socket, err
}
