// Package hostprobe checks whether a workstation is up. A Machine is created or deleted only while
// its host answers. k0smotron has few workers and no dial timeout, so hosts that are off would
// block the clean-up of all others. A host that is off while its Machine is deleted is never
// cleaned. Before a join, the probe also checks the SSH host key, because k0smotron does not.
package hostprobe

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	// Interval is the interval at which a host that does not answer is checked.
	Interval = 30 * time.Second
	// AbandonDelay is how long the deletion of a Machine waits for a host without volumes in use.
	AbandonDelay = 7 * 24 * time.Hour

	// timeout limits connecting. It is short, because each host that is off blocks a worker for as long.
	timeout = time.Second
	// greetingTimeout allows for a server that first waits 5 s for a name server.
	greetingTimeout = 6 * time.Second
	// noticeBytes limits the lines before the greeting.
	noticeBytes = 16 << 10
	greeting    = "SSH-"
	version     = greeting + "2.0-5spot_probe"
)

// SSH reports whether the address accepts a connection within a second after the lookup of its
// host, and then greets as an SSH server within six. It does not report why there is no answer:
// tenants choose the address and could scan the network with it.
func SSH(ctx context.Context, address string) bool {
	conn, err := dial(ctx, address, lookups)
	return err == nil && greets(ctx, conn)
}

// SSHOnce is SSH for a caller that does not probe again. It waits for a slow lookup however many
// others are slow or have failed.
func SSHOnce(ctx context.Context, address string) bool {
	conn, err := dial(ctx, address, newSlowLookups())
	return err == nil && greets(ctx, conn)
}

// greets exchanges the greetings of RFC 4253, section 4.2, and closes the connection. Some proxies
// wait for the client's greeting, and a server may send other lines before its own.
func greets(ctx context.Context, conn net.Conn) bool {
	ctx, cancel := context.WithTimeout(ctx, greetingTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	_, _ = io.WriteString(conn, version+"\r\n") // the server may have greeted and closed
	return skipToGreeting(bufio.NewReader(io.LimitReader(conn, noticeBytes)))
}

// skipToGreeting discards the lines before the server's greeting, and reports whether there is one.
func skipToGreeting(lines *bufio.Reader) bool {
	for {
		if start, _ := lines.Peek(len(greeting)); string(start) == greeting {
			return true
		}
		if _, err := lines.ReadString('\n'); err != nil {
			return false
		}
	}
}

// Hosts checks the hosts of ScheduledMachines.
type Hosts struct {
	// Live reads from the API server.
	Live client.Reader
	// Probe is SSH. If nil, every host counts as reachable.
	Probe func(ctx context.Context, address string) bool
	// ReadKey is the function of that name. If nil, no host key is checked.
	ReadKey func(ctx context.Context, address, preferredType string) (key Key, answers bool)
	// Kubelet is Listens. If nil, a host that answers counts as clean.
	Kubelet func(ctx context.Context, address string) bool
	// Send is SendUDP.
	Send func(ctx context.Context, to netip.AddrPort, packet []byte) error
	// AssumeOffAfter is the time after which a silent host counts as switched off, so that its volumes
	// are detached; 0 means never.
	AssumeOffAfter time.Duration
	// Limiter counts each call of Probe and ReadKey. Any method that probes can return its *LimitError.
	Limiter *Limiter

	purpose Purpose
}

// Away returns the address of a ScheduledMachine's host if it does not answer, and otherwise "".
// machine is nil before it is created. A host counts as reachable if its address is unknown, as in
// a pool, or if a provisionJob sets it up.
func (h Hosts) Away(ctx context.Context, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) (string, error) {
	if h.Probe == nil {
		return "", nil
	}
	infrastructure, err := capi.InfrastructureOf(sm, machine)
	if err != nil {
		return "", nil //nolint:nilerr // creating it reports the error
	}
	if machine != nil {
		if infrastructure, err = capi.GetOwned(ctx, h.Live, sm, machine, infrastructure); err != nil || infrastructure == nil {
			return "", err
		}
	}
	host, port, ok := k0smotron.SSHAddress(infrastructure)
	if !ok {
		return "", nil
	}
	address := net.JoinHostPort(host, strconv.Itoa(port))
	if err := h.Limiter.take(sm.Namespace, address, h.purpose); err != nil {
		return "", err
	}
	if h.Probe(ctx, address) {
		return "", nil
	}
	return address, nil
}
