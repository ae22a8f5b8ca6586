package emergency

import (
	"sync"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// bursts tracks the removals that are about to delete their Node and Machine. Each child cluster has
// its own burst, so that a slow one delays no other.
type bursts struct {
	mu sync.Mutex
	of map[childcluster.ClusterKey]*burst
}

type burst struct {
	removals int
	over     chan struct{}
}

// join adds a removal to the burst of its cluster. The period is over when each removal has ended
// its own.
func (b *bursts) join(key childcluster.ClusterKey) period {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of == nil {
		b.of = map[childcluster.ClusterKey]*burst{}
	}
	if b.of[key] == nil {
		b.of[key] = &burst{over: make(chan struct{})}
	}
	b.of[key].removals++
	return period{over: b.of[key].over, end: sync.OnceFunc(func() { b.leave(key) })}
}

func (b *bursts) leave(key childcluster.ClusterKey) {
	b.mu.Lock()
	defer b.mu.Unlock()
	current := b.of[key]
	if current.removals--; current.removals == 0 {
		close(current.over)
		delete(b.of, key)
	}
}
