// Package loop runs a simulation in virtual time, so that the same seed gives the same run.
//
// The simulation consists of events: functions that run one after the other on the loop's
// goroutine. Real code, a controller for example, runs on goroutines of its own in the same
// synctest bubble. Its clock, timers and deadlines are then virtual, too. Between two events the
// loop waits until all of that code is blocked, so real code and events never run at the same time,
// and the state can be read and changed without locks.
package loop

import (
	"cmp"
	"slices"
	"sort"
	"sync"
	"testing/synctest"
	"time"
)

// Queue is a source of work beside the loop's own events.
type Queue interface {
	// Next returns when the next item is due. It is called between events.
	Next() (due time.Time, ok bool)
	// Run starts that item.
	Run()
}

// Loop runs events in the order of their times, and those of the same time in the order in which
// they were added.
type Loop struct {
	// events are sorted with the next one last, because most new ones are due soon.
	events []event
	queues []Queue

	mu        sync.Mutex
	submitted []submission
	wake      chan struct{}
}

type event struct {
	due time.Time
	run func()
}

type submission struct {
	key string
	run func()
}

// New returns a Loop. It is called in a synctest bubble.
func New() *Loop { return &Loop{wake: make(chan struct{}, 1)} }

// At adds an event. Only events may call it.
func (l *Loop) At(due time.Time, run func()) {
	at := sort.Search(len(l.events), func(i int) bool { return !l.events[i].due.After(due) })
	l.events = slices.Insert(l.events, at, event{due, run})
}

// After adds an event that is due after d.
func (l *Loop) After(d time.Duration, run func()) { l.At(time.Now().Add(d), run) }

// AddQueue adds a source of work. Of several queues with work that is due, the first is served
// first.
func (l *Loop) AddQueue(q Queue) { l.queues = append(l.queues, q) }

// RemoveQueue removes a source of work.
func (l *Loop) RemoveQueue(q Queue) {
	l.queues = slices.DeleteFunc(l.queues, func(other Queue) bool { return other == q })
}

// Submit has run called on the loop's goroutine at the present time. Any goroutine may call it.
// What is submitted by goroutines that run at the same time is ordered by key.
func (l *Loop) Submit(key string, run func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.submitted = append(l.submitted, submission{key, run})
	l.Wake()
}

// Wake has the queues asked again for what is due. Any goroutine may call it.
func (l *Loop) Wake() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// Run runs everything that is due before end.
func (l *Loop) Run(end time.Time) { l.RunUntil(end, func() bool { return false }) }

// RunUntil is Run, but returns true as soon as done does between two events.
func (l *Loop) RunUntil(end time.Time, done func() bool) bool {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		synctest.Wait()
		if l.runSubmitted() {
			continue
		}
		if done() {
			return true
		}
		due, run := l.next(end)
		now := time.Now()
		switch {
		case !due.After(now) && run == nil:
			return false
		case !due.After(now):
			run()
		default:
			timer.Reset(due.Sub(now))
			select {
			case <-timer.C:
			case <-l.wake:
			}
		}
	}
}

// runSubmitted reports whether there was anything to run.
func (l *Loop) runSubmitted() bool {
	l.mu.Lock()
	all := l.submitted
	l.submitted = nil
	select {
	case <-l.wake:
	default:
	}
	l.mu.Unlock()
	slices.SortStableFunc(all, func(a, b submission) int { return cmp.Compare(a.key, b.key) })
	for _, s := range all {
		s.run()
	}
	return len(all) > 0
}

// next returns what is due first; without a function, it is the end.
func (l *Loop) next(end time.Time) (time.Time, func()) {
	due, run := end, (func())(nil)
	for _, q := range l.queues {
		if at, ok := q.Next(); ok && at.Before(due) {
			due, run = at, q.Run
		}
	}
	if last := len(l.events) - 1; last >= 0 && l.events[last].due.Before(due) {
		e := l.events[last]
		return e.due, func() {
			l.events = l.events[:last]
			e.run()
		}
	}
	return due, run
}
