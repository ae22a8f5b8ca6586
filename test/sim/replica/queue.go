package replica

import (
	"cmp"
	"slices"
	"sort"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

const (
	// longestWait is how often the product reconciles a machine of which nothing is due.
	longestWait = 5 * time.Minute
	// longestSkip bounds the time in which polls are skipped. They are most of what a month costs.
	longestSkip = 12 * time.Hour
)

// queue orders, merges and delays items as controller-runtime's priority queue does. That one starts
// several workers at once, in an order that no seed repeats. Here the loop hands out one item at a time.
type queue struct {
	priorityqueue.PriorityQueue[reconcile.Request] // nil: the methods that no controller calls are left out
	limiter                                        workqueue.TypedRateLimiter[reconcile.Request]
	replica                                        *Replica
	done                                           chan struct{}

	mu    sync.Mutex
	added uint64
	// idle are the workers that wait. The last one gets the next item, because its stack has grown already.
	idle  []chan *item
	items []*item // sorted by due
	// taken are the requests that workers are at. An item of the same request waits for them.
	taken map[reconcile.Request]bool
}

type item struct {
	request reconcile.Request
	due     time.Time
	// skipped is the interval of the polls that are skipped, or 0. The first was longestSkip before due.
	skipped  time.Duration
	priority int
	added    uint64
}

// Next implements loop.Queue.
func (q *queue) Next() (time.Time, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, i := range q.items {
		if !q.taken[i.request] {
			return q.replica.Runs(i.due), len(q.idle) > 0 && !q.replica.dead
		}
	}
	return time.Time{}, false
}

// Run implements loop.Queue: it hands the most urgent item that is due to a worker.
func (q *queue) Run() {
	q.mu.Lock()
	defer q.mu.Unlock()
	due := slices.DeleteFunc(slices.Clone(q.items[:q.dueBy(time.Now())]), func(i *item) bool { return q.taken[i.request] })
	first := slices.MinFunc(due, func(a, b *item) int { return cmp.Or(b.priority-a.priority, cmp.Compare(a.added, b.added)) })
	q.taken[first.request] = true
	q.idle[len(q.idle)-1] <- q.remove(first.request)
	q.idle = q.idle[:len(q.idle)-1]
}

// dueBy returns how many items are due at a time.
func (q *queue) dueBy(at time.Time) int {
	return sort.Search(len(q.items), func(n int) bool { return q.items[n].due.After(at) })
}

// remove returns nil if the request has no item.
func (q *queue) remove(request reconcile.Request) (removed *item) {
	if n := slices.IndexFunc(q.items, func(i *item) bool { return i.request == request }); n >= 0 {
		removed = q.items[n]
		q.items = slices.Delete(q.items, n, n+1)
	}
	return removed
}

// AddWithOpts implements priorityqueue.PriorityQueue.
func (q *queue) AddWithOpts(o priorityqueue.AddOpts, requests ...reconcile.Request) {
	defer q.replica.Loop.Wake()
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, request := range requests {
		after, priority := o.After, ptr.Deref(o.Priority, 0)
		if o.RateLimited {
			limited := q.limiter.When(request)
			after = min(cmp.Or(after, limited), limited)
		}
		q.added++
		due := time.Now().Add(after)
		i := cmp.Or(q.remove(request), &item{request: request, due: due, priority: priority, added: q.added})
		if priority > i.priority {
			i.priority, i.added = priority, q.added
		}
		if due.Before(i.due) {
			i.due, i.skipped = due, 0
		}
		if i.due.Equal(due) && (after == longestWait || after == hostprobe.Interval) && q.replica.Still(request.Name) {
			i.due, i.skipped = due.Add(longestSkip), after
		}
		q.items = slices.Insert(q.items, q.dueBy(i.due), i)
	}
}

// resume has the next poll of a machine take place when it is due.
func (q *queue) resume(request reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if slices.ContainsFunc(q.items, func(i *item) bool { return i.request == request && i.skipped > 0 }) {
		i := q.remove(request)
		for i.due = i.due.Add(-longestSkip); i.due.Before(time.Now()); {
			i.due = i.due.Add(i.skipped)
		}
		i.skipped = 0
		q.items = slices.Insert(q.items, q.dueBy(i.due), i)
	}
}

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *queue) GetWithPriority() (reconcile.Request, int, bool) {
	next := make(chan *item, 1)
	q.mu.Lock()
	q.idle = append(q.idle, next)
	q.mu.Unlock()
	q.replica.Loop.Wake()
	select {
	case <-q.done:
		return reconcile.Request{}, 0, true
	case i := <-next:
		return i.request, i.priority, false
	}
}

// Done implements workqueue.TypedInterface.
func (q *queue) Done(request reconcile.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.taken, request)
}

// ShutDown implements workqueue.TypedInterface.
func (q *queue) ShutDown() { close(q.done) }

// Add implements workqueue.TypedInterface.
func (q *queue) Add(request reconcile.Request) { q.AddWithOpts(priorityqueue.AddOpts{}, request) }

// AddAfter implements workqueue.TypedDelayingInterface.
func (q *queue) AddAfter(request reconcile.Request, after time.Duration) {
	q.AddWithOpts(priorityqueue.AddOpts{After: after}, request)
}

// Forget implements workqueue.TypedRateLimitingInterface.
func (q *queue) Forget(request reconcile.Request) { q.limiter.Forget(request) }
