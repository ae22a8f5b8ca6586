package node

import (
	"context"
	"io"
	"net"
	"net/url"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const waitTimeout = time.Minute

// cluster is an API server with an administrator's client.
type cluster struct {
	*controlplane.ControlPlane
	admin client.Client
}

func newCluster(t *testing.T) *cluster {
	t.Helper()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin, err := client.New(cp.Config, client.Options{})
	require.NoError(t, err)
	return &cluster{ControlPlane: cp, admin: admin}
}

// host is a workstation whose files change during a test.
type host struct {
	*workstation.Workstation
	t *testing.T
}

func (c *cluster) host(t *testing.T, name string) *host {
	t.Helper()
	w, err := workstation.New(c.ControlPlane, name, t.TempDir())
	require.NoError(t, err)
	return &host{Workstation: w, t: t}
}

// registered returns a host that has a Node.
func (c *cluster) registered(t *testing.T, name string) *host {
	t.Helper()
	h := c.host(t, name)
	h.register()
	return h
}

func (h *host) register() *corev1.Node {
	h.t.Helper()
	n, err := h.Register(h.t.Context())
	require.NoError(h.t, err)
	return n
}

// link starts a Link on the host.
func (h *host) link() *Link {
	l := NewLink(Options{
		Kubeconfigs:   []string{h.Kubeconfig()},
		MachineIDFile: h.MachineIDFile(),
		Version:       "test",
		Clock:         clock.RealClock{},
	})
	l.recheck = 100 * time.Millisecond
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); l.Run(ctx) }()
	h.t.Cleanup(func() { cancel(); <-done })
	return l
}

// await reads views until one has that standing.
func await(t *testing.T, l *Link, s Standing) View {
	t.Helper()
	deadline := time.After(waitTimeout)
	var last View
	for {
		select {
		case last = <-l.Views():
			if last.Standing == s {
				return last
			}
		case <-deadline:
			require.FailNow(t, "not seen", "want %q, last %+v", s, last)
		}
	}
}

// eventually repeats requests until they have the expected result. The client closes its connection
// if a busy API server is silent for two seconds.
func eventually(t *testing.T, requests func(*assert.CollectT)) {
	t.Helper()
	require.EventuallyWithT(t, requests, waitTimeout, 100*time.Millisecond)
}

// annotate changes the Node, and returns it as it was read and as it was written.
func annotate(t *testing.T, l *Link) (read, written Node) {
	t.Helper()
	eventually(t, func(check *assert.CollectT) {
		var err error
		read, err = l.Get(t.Context())
		require.NoError(check, err)
		change := map[string]string{"5spot.finos.org/test": read.ResourceVersion}
		written, err = l.Annotate(t.Context(), read, change)
		require.NoError(check, err)
		require.Subset(check, written.Annotations, change)
	})
	return read, written
}

// wire is a TCP relay to the API server. It can simulate an outage, and a network failure in which
// open connections stay open without an answer.
type wire struct {
	net.Listener
	to   string
	mu   sync.Mutex
	cut  chan struct{}
	open []net.Conn
	down bool
}

// newWire puts a wire between a host and its API server.
func newWire(t *testing.T, h *host) *wire {
	t.Helper()
	server, err := url.Parse(h.Kubelet.Host)
	require.NoError(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	w := &wire{Listener: l, to: server.Host, cut: make(chan struct{})}
	go w.serve()
	t.Cleanup(func() { _ = l.Close() })
	require.NoError(t, h.Join("https://"+l.Addr().String()))
	return w
}

func (w *wire) serve() {
	for {
		near, err := w.Accept()
		if err != nil {
			return
		}
		if !w.connect(near) { // client-go would retry for ten seconds if the connection were only closed
			_, _ = io.WriteString(near, "no backend\n")
			go func() { _, _ = io.Copy(io.Discard, near); _ = near.Close() }()
		}
	}
}

func (w *wire) connect(near net.Conn) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.down {
		return false
	}
	far, err := net.Dial("tcp", w.to)
	if err != nil {
		return false
	}
	w.open = append(w.open, near)
	go relay(near, far, w.cut)
	go relay(far, near, w.cut)
	return true
}

// setDown closes all connections, and rejects new ones while down is true.
func (w *wire) setDown(down bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range w.open {
		_ = c.Close()
	}
	w.open, w.down = nil, down
}

// goDead stops forwarding on every open connection. New connections work.
func (w *wire) goDead() {
	w.mu.Lock()
	defer w.mu.Unlock()
	close(w.cut)
	w.cut = make(chan struct{})
}

func relay(to, from net.Conn, cut chan struct{}) {
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		select {
		case <-cut:
			_, _ = io.Copy(io.Discard, from)
			return
		default:
		}
		if err != nil {
			return
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}
