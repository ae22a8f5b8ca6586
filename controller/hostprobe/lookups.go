package hostprobe

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"k8s.io/utils/lru"
)

const (
	// lookupTimeout limits resolving a name. By default, a resolver makes two attempts of 5 s, and
	// returns the IPv4 addresses only then if the name server ignores the query for IPv6.
	lookupTimeout = 12 * time.Second

	// slowLookupLimit is the number of lookups that may take longer than timeout at the same time. Each
	// occupies a worker, and most workers for emergency removals have to stay free.
	slowLookupLimit = 96
	// failingLookupLimit replaces slowLookupLimit from a slow lookup that fails to the next one that is
	// answered. Otherwise a dead name server would occupy all workers for schedules, and the machines of
	// a large fleet would leave minutes late.
	failingLookupLimit = 4
	// rememberedNames is more than a fleet has.
	rememberedNames = 10000
)

// slowLookups limits the lookups that take longer than timeout.
type slowLookups struct {
	waiting atomic.Int32
	failing atomic.Bool
	// resolvable has the names that were answered after their probe had given up. failingLookupLimit
	// does not apply to them, because dead names could otherwise always take their place.
	resolvable *lru.Cache
}

var lookups = newSlowLookups() //nolint:gochecknoglobals // it describes net.DefaultResolver, which the process shares too

func newSlowLookups() *slowLookups {
	return &slowLookups{resolvable: lru.New(rememberedNames)}
}

// await reports whether the lookup of a host is answered in the time that it may take.
func (s *slowLookups) await(ctx context.Context, host string, answered <-chan struct{}) bool {
	if fast := within(ctx, answered, timeout); fast || ctx.Err() != nil {
		return fast
	}
	limit := int32(slowLookupLimit)
	_, resolvable := s.resolvable.Get(host)
	if s.failing.Load() && !resolvable {
		limit = failingLookupLimit
	}
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > limit {
		go s.rememberIfResolvable(context.WithoutCancel(ctx), host)
		return false
	}
	inTime := within(ctx, answered, lookupTimeout-timeout)
	s.failing.Store(!inTime)
	if resolvable && !inTime {
		s.resolvable.Clear() // the others probably have the same name server
	}
	return inTime
}

func (s *slowLookups) rememberIfResolvable(ctx context.Context, host string) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if _, err := net.DefaultResolver.LookupIPAddr(ctx, host); err == nil {
		s.resolvable.Add(host, nil)
	}
}
