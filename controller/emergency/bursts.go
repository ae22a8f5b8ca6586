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

// join adds a removal to the burst of its cluster until leave is called, which may happen more than
// once. over is closed when all removals have left.
func (b *bursts) join(key childcluster.ClusterKey) (leave func(), over <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.of == nil {
		b.of = map[childcluster.ClusterKey]*burst{}
	}
	if b.of[key] == nil {
		b.of[key] = &burst{over: make(chan struct{})}
	}
	b.of[key].removals++
	return sync.OnceFunc(func() { b.leave(key) }), b.of[key].over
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
