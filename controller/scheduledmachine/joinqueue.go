package scheduledmachine

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/queueing"
)

const (
	// joinTurnInterval is the requeue interval of a machine that waits for others to join. It is
	// enqueued earlier when its turn has come.
	joinTurnInterval = time.Minute
	// joinLimit is how long a host that neither joins nor refuses counts as joining.
	joinLimit = 5 * time.Minute
	// retryBurst is the number of retries that may follow each other faster than one a second.
	retryBurst = 30
	// bootLimit is how long a host that was woken has a place in the queue before it answers.
	bootLimit = 2 * time.Minute
	// wakeRounds is how many times Limit hosts may be ahead of one that is woken. Even if each join takes
	// joinLimit, its turn comes before a desktop suspends after 15 idle minutes.
	wakeRounds = 2
)

// JoinQueue limits the number of hosts that the infrastructure provider sets up at the same time, so
// that it has free workers for cleaning hosts. Hosts that refuse do not count.
type JoinQueue struct {
	// Limit is the maximum number of hosts; 0 means no limit.
	Limit int

	mu    sync.Mutex
	since map[types.NamespacedName]time.Time
	// waiting has the machines that begin has refused, by priority and then by arrival.
	waiting []turn
	// booting has the hosts that were woken and have not called begin yet.
	booting map[types.NamespacedName]time.Time
	queue   queueing.Queue
	retries *rate.Limiter
}

// turn is the last attempt of a machine to join.
type turn struct {
	name     types.NamespacedName
	priority int
	at       time.Time
}

// start is the source that enqueues machines whose turn has come.
func (j *JoinQueue) start(_ context.Context, queue queueing.Queue) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.queue = queue
	return nil
}

// begin reports whether a host may join, and counts it if so. Otherwise it waits.
func (j *JoinQueue) begin(name types.NamespacedName, priority int, now time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.since == nil {
		j.since = map[types.NamespacedName]time.Time{}
	}
	delete(j.booting, name)
	maps.DeleteFunc(j.since, func(_ types.NamespacedName, since time.Time) bool { return now.Sub(since) > joinLimit })
	if _, counted := j.since[name]; counted || j.Limit == 0 {
		return true
	}
	if at := j.position(name); at >= 0 {
		j.waiting[at] = turn{name, priority, now}
	} else {
		j.waiting = append(j.waiting, turn{name, priority, now})
	}
	j.waiting = slices.DeleteFunc(j.waiting, func(t turn) bool { return now.Sub(t.at) > 2*joinTurnInterval })
	slices.SortStableFunc(j.waiting, func(a, b turn) int { return cmp.Compare(b.priority, a.priority) })
	at := j.position(name)
	if at >= j.Limit-len(j.since) {
		return false
	}
	j.waiting, j.since[name] = slices.Delete(j.waiting, at, at+1), now
	return true
}

// expect reports whether a host that is woken now gets its turn soon, and keeps a place for it if so.
func (j *JoinQueue) expect(name types.NamespacedName, now time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.booting == nil {
		j.booting = map[types.NamespacedName]time.Time{}
	}
	maps.DeleteFunc(j.booting, func(other types.NamespacedName, since time.Time) bool {
		return other == name || now.Sub(since) > bootLimit
	})
	if j.Limit > 0 && len(j.waiting)+len(j.booting) >= wakeRounds*j.Limit {
		return false
	}
	j.booting[name] = now
	return true
}

// mayRetry reports whether a host that has refused may be tried again now. Each attempt takes a worker
// of the provider, so hosts that have not been tried yet go first, and retries have a rate.
func (j *JoinQueue) mayRetry(now time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return len(j.waiting) == 0 && j.retryRate().AllowN(now, 1)
}

// mayReplace is mayRetry for the deletion of a refusing host's Machine. It does not yield to waiting
// hosts, because each deletion adds one, and would hold up all further deletions.
func (j *JoinQueue) mayReplace(now time.Time) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.retryRate().AllowN(now, 1)
}

// retryRate needs the lock.
func (j *JoinQueue) retryRate() *rate.Limiter {
	if j.retries == nil {
		j.retries = rate.NewLimiter(1, retryBurst)
	}
	return j.retries
}

// state reports whether a machine waits for its turn, and whether it is counted.
func (j *JoinQueue) state(name types.NamespacedName) (waits, counted bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	_, counted = j.since[name]
	return j.position(name) >= 0, counted
}

func (j *JoinQueue) position(name types.NamespacedName) int {
	return slices.IndexFunc(j.waiting, func(t turn) bool { return t.name == name })
}

// end forgets a host that is set up, has refused or is no longer due, and enqueues the next ones.
func (j *JoinQueue) end(name types.NamespacedName) {
	j.mu.Lock()
	defer j.mu.Unlock()
	before := len(j.since) + len(j.waiting)
	delete(j.since, name)
	j.waiting = slices.DeleteFunc(j.waiting, func(t turn) bool { return t.name == name })
	if len(j.since)+len(j.waiting) == before || j.queue == nil {
		return
	}
	for _, t := range j.waiting[:min(len(j.waiting), j.Limit-len(j.since))] {
		queueing.EnqueueName(j.queue, t.name, t.priority)
	}
}
