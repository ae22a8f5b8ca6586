package hostprobe

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// network is a network namespace without a way out. It runs functions on a thread of its own.
type network struct {
	t     *testing.T
	calls chan func()
	// thread identifies the namespace for ip.
	thread int
}

func newNetwork(t *testing.T) *network {
	n := &network{t: t, calls: make(chan func())}
	t.Cleanup(func() { close(n.calls) })
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		for call := range n.calls {
			call()
		}
	}()
	n.do(func() error { n.thread = unix.Gettid(); return unix.Unshare(unix.CLONE_NEWNET) })
	return n
}

func (n *network) do(call func() error) {
	n.t.Helper()
	result := make(chan error)
	n.calls <- func() { result <- call() }
	require.NoError(n.t, <-result)
}

func (n *network) sh(format string, args ...any) {
	n.t.Helper()
	cmd := exec.Command("sh", "-ec", fmt.Sprintf(format, args...))
	cmd.Stderr = os.Stderr
	n.do(cmd.Run)
}

// The controller's pod runs on a node that is in the same subnet as the workstation.
func TestWake_LeavesItsNodeWithTheSettingOfTheManual(t *testing.T) {
	proctest.NeedRoot(t)
	page, err := os.ReadFile("../../docs/guides/wake-on-lan.md")
	require.NoError(t, err)
	setting := regexp.MustCompile("sysctl -w [^`]*").FindString(string(page))
	require.NotEmpty(t, setting)

	node, pod, desk := newNetwork(t), newNetwork(t), newNetwork(t)
	node.sh(`ip link add lan up type veth peer name eth0 netns %d; ip address add 192.0.2.2/24 dev lan
		ip link add pods up type bridge; ip address add 10.244.0.1/24 dev pods
		ip link add port master pods up type veth peer name eth0 netns %d; sysctl -qw net.ipv4.ip_forward=1`, desk.thread, pod.thread)
	desk.sh("ip link set eth0 up; ip address add 192.0.2.21/24 dev eth0; ip route add default via 192.0.2.2")
	pod.sh("ip link set eth0 up; ip address add 10.244.0.5/24 dev eth0; ip route add default via 10.244.0.1")
	node.sh("%s", strings.ReplaceAll(setting, "BRIDGE", "pods"))

	var card net.PacketConn
	desk.do(func() (err error) { card, err = net.ListenPacket("udp4", ":9"); return err })
	defer card.Close()
	for began := time.Now(); ; { // new links drop packets at first
		pod.do(func() error {
			return Hosts{Send: SendUDP}.Wake(t.Context(), &v1beta1.WakeOnLAN{MACAddress: "02:00:00:00:00:01", Address: "192.0.2.255"})
		})
		require.NoError(t, card.SetDeadline(time.Now().Add(time.Second)))
		if size, _, err := card.ReadFrom(make([]byte, 200)); err == nil {
			require.Equal(t, 102, size)
			return
		}
		require.Less(t, time.Since(began), time.Minute, "no packet has arrived")
	}
}
