package hostprobe

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// lookupTimeout limits resolving a name. By default, a resolver makes two attempts of 5 s, and
	// returns the IPv4 addresses only then if the name server ignores the query for IPv6.
	lookupTimeout = 12 * time.Second

	// slowLookupLimit is the number of lookups that may take longer than timeout at the same time. Each
	// occupies a worker, and most workers for emergency removals have to stay free. It is more than
	// the kubectl plugin needs.
	slowLookupLimit = 96
	// failingLookupLimit replaces slowLookupLimit from a slow lookup that fails to the next one that is
	// answered. Otherwise a dead name server would occupy all workers for schedules, and the machines of
	// a large fleet would leave minutes late.
	failingLookupLimit = 4
)

// slowLookups limits the lookups that take longer than timeout.
type slowLookups struct {
	waiting atomic.Int32
	failing atomic.Bool
}

var lookups slowLookups //nolint:gochecknoglobals // it describes net.DefaultResolver, which the process shares too

// dial connects to a TCP port within timeout, counted from the end of the lookup. The lookup is left
// to net.Dialer, which falls back to IPv4 if the IPv6 address of a name does not answer.
func dial(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	var limits sync.WaitGroup
	defer limits.Wait()
	defer cancel()
	answered := make(chan struct{})
	limits.Go(func() {
		defer cancel()
		if lookups.await(ctx, answered) {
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

// await reports whether a lookup is answered in the time that it may take.
func (s *slowLookups) await(ctx context.Context, answered <-chan struct{}) bool {
	if fast := within(ctx, answered, timeout); fast || ctx.Err() != nil {
		return fast
	}
	limit := int32(slowLookupLimit)
	if s.failing.Load() {
		limit = failingLookupLimit
	}
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > limit {
		return false
	}
	inTime := within(ctx, answered, lookupTimeout-timeout)
	s.failing.Store(!inTime)
	return inTime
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
