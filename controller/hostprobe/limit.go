package hostprobe

import (
	"maps"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/internal/times"
)

// Each host has a token bucket, which allows at most ten probes in any minute.
const (
	bucketSize     = 6
	refillInterval = 15 * time.Second
)

// Purpose is why a host is probed, in the order of urgency. A probe leaves one token for each purpose
// that is more urgent.
type Purpose int

const (
	// Routine is a join, a wake, or the check of a host whose kubelet does not report.
	Routine Purpose = iota
	// Departure is any other removal of a Machine, and the check of the host afterwards.
	Departure
	// Emergency is a reclaim or the kill switch.
	Emergency
)

// LimitError is returned instead of a probe that the Limiter does not allow yet.
type LimitError struct {
	// Delay is the time until it does.
	Delay time.Duration
}

func (*LimitError) Error() string { return "the host has been probed too often" }

// Limiter limits the SSH probes of each host, whatever makes a reconcile repeat. That bounds a storm, but
// only an allow list keeps sshguard from blocking the controller's address. The zero value is ready for
// use, and nil allows every probe.
type Limiter struct {
	mu sync.Mutex
	// fullAt is when each bucket is full again. Full buckets are removed.
	fullAt map[bucket]time.Time
}

// bucket includes the namespace, so that a tenant cannot use up the probes of another tenant's host.
type bucket struct{ namespace, address string }

// take counts a probe, or returns a *LimitError.
func (l *Limiter) take(namespace, address string, purpose Purpose) error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now, host := time.Now(), bucket{namespace, canonical(address)}
	fullAt := times.Later(l.fullAt[host], now).Add(refillInterval)
	reserved := Emergency - purpose
	usable := time.Duration(bucketSize-reserved) * refillInterval
	if delay := fullAt.Sub(now) - usable; delay > 0 {
		return &LimitError{Delay: delay}
	}
	if l.fullAt == nil {
		l.fullAt = map[bucket]time.Time{}
	}
	maps.DeleteFunc(l.fullAt, func(_ bucket, at time.Time) bool { return at.Before(now) })
	l.fullAt[host] = fullAt
	return nil
}

// For returns Hosts whose probes have that purpose.
func (h Hosts) For(purpose Purpose) Hosts {
	h.purpose = purpose
	return h
}
