package protection

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

const (
	// refreshInterval is the age from which a result is read again.
	refreshInterval = 5 * time.Second
	// waitLimit is how long after its start a read is waited for. The callers are the workers that also
	// end loans, so a child cluster that does not answer must not occupy them.
	waitLimit = 250 * time.Millisecond
	// currentLimit is the age up to which a result is current while the next read takes longer than
	// waitLimit.
	currentLimit = 15 * time.Second
	// ageLimit is the age up to which a result is kept. It is longer than the intervals at which a waiting
	// machine is reconciled, so that a slow link does not change its status each time.
	ageLimit = 10 * time.Minute
)

var errReading = errors.New("the child cluster has not answered yet")

// Cache reads each child cluster once for all its machines, and only while one of them wants to join.
// The zero value is ready for use.
type Cache struct {
	mutex    sync.Mutex
	clusters map[childcluster.ClusterKey]*entry
}

type entry struct {
	// child is the last result, and readAt is when it arrived.
	child  Child
	readAt time.Time
	// reading is closed at the end of the read that began at startedAt. It is nil between reads.
	reading   chan struct{}
	startedAt time.Time
}

// Get returns the last result of a child cluster. current is false while a slow read is under way, and
// that result is too old to let a host join.
func (c *Cache) Get(ctx context.Context, key childcluster.ClusterKey, connection *childcluster.Connection) (_ Child, current bool) {
	e := c.refresh(ctx, key, connection)
	if e.reading != nil {
		select {
		case <-e.reading:
		case <-time.After(time.Until(e.startedAt.Add(waitLimit))):
		}
		e = c.refresh(ctx, key, connection)
	}
	if time.Since(e.readAt) >= ageLimit {
		return Unread(errReading), false
	}
	return e.child, time.Since(e.readAt) < currentLimit
}

// refresh starts a read if one is due, and returns a copy of the cluster's entry.
func (c *Cache) refresh(ctx context.Context, key childcluster.ClusterKey, connection *childcluster.Connection) entry {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	e := c.entryOf(key)
	if e.reading == nil && time.Since(e.readAt) >= refreshInterval {
		e.reading, e.startedAt = make(chan struct{}), time.Now()
		go c.update(context.WithoutCancel(ctx), e, connection) // the connection limits the call
	}
	return *e
}

// entryOf returns the entry of a cluster. Adding one drops those that have expired.
func (c *Cache) entryOf(key childcluster.ClusterKey) *entry {
	if c.clusters == nil {
		c.clusters = map[childcluster.ClusterKey]*entry{}
	}
	if c.clusters[key] == nil {
		maps.DeleteFunc(c.clusters, func(_ childcluster.ClusterKey, e *entry) bool {
			return e.reading == nil && time.Since(e.readAt) >= ageLimit
		})
		c.clusters[key] = &entry{}
	}
	return c.clusters[key]
}

func (c *Cache) update(ctx context.Context, e *entry, connection *childcluster.Connection) {
	var child Child
	if err := connection.Do(ctx, func(ctx context.Context) error {
		child = read(ctx, connection.Client)
		return nil
	}); err != nil {
		child = Unread(err)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	close(e.reading)
	*e = entry{child: child, readAt: time.Now()}
}
