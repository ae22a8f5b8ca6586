package hostprobe

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// dial connects to a TCP port within timeout, counted from the end of the lookup. The lookup is left
// to net.Dialer, which falls back to IPv4 if the IPv6 address of a name does not answer.
func dial(ctx context.Context, address string, lookups *slowLookups) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	var limits sync.WaitGroup
	defer limits.Wait()
	defer cancel()
	answered := make(chan struct{})
	limits.Go(func() {
		defer cancel()
		host, _, _ := net.SplitHostPort(address) // the dialer reports an error
		if lookups.await(ctx, host, answered) {
			within(ctx, nil, timeout)
		}
	})
	endLookup := sync.OnceFunc(func() { close(answered) })
	// Control is called after the lookup, once for each address that is tried.
	dialer := net.Dialer{Control: func(string, string, syscall.RawConn) error { endLookup(); return nil }}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if lookup, ok := errors.AsType[*net.DNSError](err); ok && lookup.IsNotFound {
		endLookup()
	}
	return conn, err
}

// within waits until done is closed, the limit is over or the context ends, and reports whether done
// is closed.
func within(ctx context.Context, done <-chan struct{}, limit time.Duration) bool {
	select {
	case <-done:
	case <-ctx.Done():
	case <-time.After(limit):
	}
	select {
	case <-done:
		return true
	default:
		return false
	}
}
