package replica

import (
	"container/heap"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// queue is a controller's work queue whose items are handed out by the loop, one at a time. It
// orders, merges and delays items as controller-runtime's priority queue does.
type queue struct {
	limiter workqueue.TypedRateLimiter[reconcile.Request]
	replica *Replica
	hand    chan *item
	done    chan struct{}

	mu     sync.Mutex
	closed bool
	added  uint64
	idle   int // workers that wait for an item
	items  map[reconcile.Request]*item
	// taken are the requests that workers are at. An item of the same request waits for them.
	taken map[reconcile.Request]bool
	due   items
}

var _ priorityqueue.PriorityQueue[reconcile.Request] = &queue{}

type item struct {
	request reconcile.Request
	due     time.Time
	// polled is when the first poll was due that is skipped, and interval the time between polls;
	// zero if none is skipped.
	polled   time.Time
	interval time.Duration
	priority int
	added    uint64
	index    int
}

func newQueue(limiter workqueue.TypedRateLimiter[reconcile.Request], r *Replica) *queue {
	return &queue{
		limiter: limiter, replica: r, hand: make(chan *item), done: make(chan struct{}),
		items: map[reconcile.Request]*item{}, taken: map[reconcile.Request]bool{},
	}
}

// Next implements loop.Queue.
func (q *queue) Next() (time.Time, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.idle == 0 || len(q.due) == 0 {
		return time.Time{}, false
	}
	if due := q.due[0].due; due.After(q.replica.frozen) {
		return due, true
	}
	return q.replica.frozen, true
}

// Run implements loop.Queue: it hands the most urgent item that is due to a worker.
func (q *queue) Run() {
	q.mu.Lock()
	now, first := time.Now(), (*item)(nil)
	for _, i := range q.due {
		if !i.due.After(now) && (first == nil || i.before(first)) {
			first = i
		}
	}
	heap.Remove(&q.due, first.index)
	delete(q.items, first.request)
	q.taken[first.request] = true
	q.idle--
	q.mu.Unlock()
	q.hand <- first
}

func (i *item) before(other *item) bool {
	if i.priority != other.priority {
		return i.priority > other.priority
	}
	return i.added < other.added
}

// AddWithOpts implements priorityqueue.PriorityQueue.
func (q *queue) AddWithOpts(o priorityqueue.AddOpts, requests ...reconcile.Request) {
	defer q.replica.loop.Wake()
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, request := range requests {
		after := o.After
		if o.RateLimited {
			if limited := q.limiter.When(request); after == 0 || limited < after {
				after = limited
			}
		}
		priority := 0
		if o.Priority != nil {
			priority = *o.Priority
		}
		due := time.Now().Add(after)
		q.add(request, due, priority)
		if added := q.items[request]; added != nil && added.due.Equal(due) && q.findsNothing(request.Name, after) {
			added.polled, added.interval, added.due = due, after, due.Add(longestSkip)
			q.fix(added)
		}
	}
}

const (
	// longestWait is how often the product reconciles a machine of which nothing is due.
	longestWait = 5 * time.Minute
	// longestSkip bounds the time in which polls are skipped.
	longestSkip = 12 * time.Hour
)

// findsNothing reports whether polls can be skipped until Resume is called. They are most of what a
// month costs.
func (q *queue) findsNothing(name string, interval time.Duration) bool {
	return (interval == longestWait || interval == hostprobe.Interval) && q.replica.still(name)
}

// resume has the next poll of a machine take place when it is due, because there may be something
// new to find.
func (q *queue) resume(name types.NamespacedName) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := q.items[reconcile.Request{NamespacedName: name}]; i != nil && !i.polled.IsZero() {
		for i.due = i.polled; i.due.Before(time.Now()); {
			i.due = i.due.Add(i.interval)
		}
		i.polled = time.Time{}
		q.fix(i)
	}
}

func (q *queue) fix(i *item) {
	if i.index >= 0 {
		heap.Fix(&q.due, i.index)
	}
}

func (q *queue) add(request reconcile.Request, due time.Time, priority int) {
	if q.closed {
		return
	}
	there := q.items[request]
	if there == nil {
		q.added++
		there = &item{request: request, due: due, priority: priority, added: q.added, index: -1}
		q.items[request] = there
		if !q.taken[request] {
			heap.Push(&q.due, there)
		}
		return
	}
	if priority > there.priority {
		q.added++
		there.priority, there.added = priority, q.added
	}
	if due.Before(there.due) {
		there.due, there.polled = due, time.Time{}
	}
	q.fix(there)
}

// GetWithPriority implements priorityqueue.PriorityQueue.
func (q *queue) GetWithPriority() (reconcile.Request, int, bool) {
	q.mu.Lock()
	q.idle++
	q.mu.Unlock()
	q.replica.loop.Wake()
	select {
	case <-q.done:
		return reconcile.Request{}, 0, true
	case i := <-q.hand:
		return i.request, i.priority, false
	}
}

// Done implements workqueue.TypedInterface.
func (q *queue) Done(request reconcile.Request) {
	defer q.replica.loop.Wake()
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.taken, request)
	if waiting := q.items[request]; waiting != nil {
		heap.Push(&q.due, waiting)
	}
}

// ShutDown implements workqueue.TypedInterface.
func (q *queue) ShutDown() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closed = true
		close(q.done)
	}
}

// Add implements workqueue.TypedInterface.
func (q *queue) Add(request reconcile.Request) { q.AddWithOpts(priorityqueue.AddOpts{}, request) }

// AddAfter implements workqueue.TypedDelayingInterface.
func (q *queue) AddAfter(request reconcile.Request, after time.Duration) {
	q.AddWithOpts(priorityqueue.AddOpts{After: after}, request)
}

// AddRateLimited implements workqueue.TypedRateLimitingInterface.
func (q *queue) AddRateLimited(request reconcile.Request) {
	q.AddWithOpts(priorityqueue.AddOpts{RateLimited: true}, request)
}

// Forget implements workqueue.TypedRateLimitingInterface.
func (q *queue) Forget(request reconcile.Request) { q.limiter.Forget(request) }

// NumRequeues implements workqueue.TypedRateLimitingInterface.
func (q *queue) NumRequeues(request reconcile.Request) int { return q.limiter.NumRequeues(request) }

// Get implements workqueue.TypedInterface.
func (q *queue) Get() (reconcile.Request, bool) {
	request, _, shutdown := q.GetWithPriority()
	return request, shutdown
}

// Len implements workqueue.TypedInterface.
func (q *queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items)
}

// ShutDownWithDrain implements workqueue.TypedInterface.
func (q *queue) ShutDownWithDrain() { q.ShutDown() }

// ShuttingDown implements workqueue.TypedInterface.
func (q *queue) ShuttingDown() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.closed
}

// items are a heap by due time.
type items []*item

func (h items) Len() int { return len(h) }

func (h items) Less(i, j int) bool {
	if !h[i].due.Equal(h[j].due) {
		return h[i].due.Before(h[j].due)
	}
	return h[i].before(h[j])
}

func (h items) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

func (h *items) Push(x any) {
	i := x.(*item)
	i.index = len(*h)
	*h = append(*h, i)
}

func (h *items) Pop() any {
	last := len(*h) - 1
	popped := (*h)[last]
	popped.index = -1
	(*h)[last] = nil
	*h = (*h)[:last]
	return popped
}
