package childconfig

import (
	"context"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/protection"
)

const (
	// refreshInterval is the age from which a Reading is read again.
	refreshInterval = 5 * time.Second
	// waitLimit is how long after its start a read is waited for. The callers are the workers that also
	// end loans, so a slow child cluster must not occupy them.
	waitLimit = 250 * time.Millisecond
	// ageLimit is how long a Reading is kept. It is used until then if the next read is slow.
	ageLimit = 15 * time.Second
)

// Cache shares each Reading among the machines of a cluster. The zero value is ready for use.
type Cache struct {
	mu      sync.Mutex
	entries map[Query]*entry
}

// entry has the last Reading of a Query, the read that is under way, or both.
type entry struct {
	last   *Reading
	readAt time.Time
	// done is closed at the end of the read that began at startedAt. It is nil between reads.
	done      chan struct{}
	startedAt time.Time
}

// Get returns a Reading that is at most ageLimit old. If there is none after waitLimit, all errors of the
// result are childcluster.ErrReading, and the read continues in the background.
func (c *Cache) Get(ctx context.Context, q Query) Reading {
	e := c.refresh(ctx, q)
	if e.done != nil {
		select {
		case <-e.done:
		case <-time.After(time.Until(e.startedAt.Add(waitLimit))):
		}
		e = c.refresh(ctx, q)
	}
	if e.last == nil {
		return Reading{Protection: protection.Unread(childcluster.ErrReading), SettingsErr: childcluster.ErrReading}
	}
	return *e.last
}

// refresh starts a read if one is due, and returns a copy of the entry.
func (c *Cache) refresh(ctx context.Context, q Query) entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[Query]*entry{}
	}
	if c.entries[q] == nil {
		c.entries[q] = &entry{}
	}
	e := c.entries[q]
	if e.done == nil && time.Since(e.readAt) >= refreshInterval {
		e.done, e.startedAt = make(chan struct{}), time.Now()
		go c.update(context.WithoutCancel(ctx), q, e)
	}
	return *e
}

func (c *Cache) update(ctx context.Context, q Query, e *entry) {
	reading := Read(ctx, q)
	c.mu.Lock()
	defer c.mu.Unlock()
	close(e.done)
	*e = entry{last: &reading, readAt: time.Now()}
	time.AfterFunc(ageLimit, func() { c.expire(q, &reading) })
}

// expire forgets a Reading, unless a newer one has replaced it.
func (c *Cache) expire(q Query, reading *Reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[q]
	if e == nil || e.last != reading {
		return
	}
	e.last = nil
	if e.done == nil {
		delete(c.entries, q)
	}
}
