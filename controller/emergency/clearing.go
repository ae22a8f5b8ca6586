package emergency

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/failure"
)

const (
	// markLimit is how long the Node's DELETE waits for the condition DisruptionTarget on its pods. A
	// later condition still counts, because the guard kills the kubelet before it can report a failure.
	markLimit = 75 * time.Millisecond
	// The deletes of pods can be delayed by headStartDelay for each removal that has not completed its
	// deletes, and by headStartLimit in all.
	headStartDelay = 250 * time.Millisecond
	headStartLimit = 2 * time.Second
	// podDeleteTimeout replaces a longer PodKillWait while the requests for the pods fail or hang. The
	// kubelet only kills pods that are deleted, so the clean-up of the host has to do it then. A
	// Node that is still there stays beyond the five seconds after which its agent signals the guard.
	podDeleteTimeout = 6 * time.Second
	// minClearingTimeout is the time that these requests get even if PodKillWait is over.
	minClearingTimeout = time.Second
)

// clearing is the work that runs in the background while a reconcile stores the record and deletes
// the Node and the Machine. It has two goroutines, and neither depends on the other:
//
//   - cordonUnlessGone cordons the Node. In the scope, it writes steps.CordonedAt.
//   - deletePods lists the pods, marks them with the condition DisruptionTarget, waits for the end of
//     the head start and deletes them. In the scope, it writes steps.Pods* and known.sawPods.
//
// What they write must not be read before endHeadStartAndWait has returned.
type clearing struct {
	// newClearing sets these fields before the goroutines start.

	// marking delays the Node's DELETE until its pods are marked, for at most markLimit.
	marking period
	// headStart delays the deletes of the pods, so that those of the Node and the Machine come first.
	headStart period
	// burst lasts until all removals in the child cluster have deleted their Nodes and Machines.
	burst period
	// deadline is when kubeletNeedsTime gives up.
	deadline time.Time
	// concurrent reports whether several removals had not completed their deletes.
	concurrent bool
	// nodeWasDeleted reports whether an earlier reconcile has deleted the Node.
	nodeWasDeleted bool
	// takesPods reports whether the Node was neither cordoned nor deleted.
	takesPods bool

	// deleteNode sets nodeJustDeleted for a postponed cordon. The informer cache alone does not prove
	// the deletion, because it also lacks a Node that has just registered.
	nodeJustDeleted atomic.Bool

	goroutines sync.WaitGroup

	// The goroutine of the cordon writes this field.
	cordonErr error

	// The goroutine of the pods writes these fields.
	podErr    error
	podsAlive int // pods whose containers may still run
}

// period is a time during which another step waits. end may be called more than once.
type period struct {
	over <-chan struct{}
	end  func()
}

// startClearing starts the goroutines of a clearing. It returns nil if there is no Node to clear, or
// no connection to its cluster.
func (r *Reconciler) startClearing(ctx context.Context, s *scope) *clearing {
	if !s.onChild() {
		return nil
	}
	c := r.newClearing(ctx, s)
	c.goroutines.Go(func() { c.cordonErr = r.cordonUnlessGone(ctx, s, c) })
	c.goroutines.Go(func() { c.podErr = r.deletePods(ctx, s, c) })
	return c
}

func (r *Reconciler) newClearing(ctx context.Context, s *scope) *clearing {
	marking, endMarking := context.WithTimeout(ctx, markLimit)
	waitLeft := r.PodKillWait - r.Now().Sub(s.steps.ObservedAt.Time)
	return &clearing{
		concurrent:     r.deleting.Load() > 1,
		nodeWasDeleted: s.steps.NodeDeletedAt != nil,
		takesPods:      s.steps.NodeDeletedAt == nil && s.steps.CordonedAt == nil,
		marking:        period{over: marking.Done(), end: endMarking},
		headStart:      r.beginHeadStart(ctx, s),
		burst:          r.bursts.join(childcluster.Key(s.sm)),
		deadline:       time.Now().Add(min(max(waitLeft, minClearingTimeout), podDeleteTimeout)),
	}
}

// beginHeadStart returns the period during which the deletes of pods wait. The host kills the pods
// once the Node or the Machine is deleted, and the pods' deletes would delay that. There is no head
// start after the first reconcile, or if the kubelet has to end the pods.
func (r *Reconciler) beginHeadStart(ctx context.Context, s *scope) period {
	running, end := context.WithCancel(ctx)
	headStart := period{over: running.Done(), end: end}
	go r.limitHeadStart(headStart)
	if s.recorded || s.node(ctx).UsesVolumes() || !r.hostKillsPods(ctx, s) {
		headStart.end()
	}
	return headStart
}

// limitHeadStart ends the head start when its time is up. Removals that begin later extend it.
// Otherwise the pods of the first machines of a burst would delay the Nodes of all others.
func (r *Reconciler) limitHeadStart(headStart period) {
	defer headStart.end()
	for waited := time.Duration(0); waited < min(time.Duration(r.deleting.Load())*headStartDelay, headStartLimit); waited += headStartDelay {
		select {
		case <-headStart.over:
			return
		case <-time.After(headStartDelay):
		}
	}
}

// cordonUnlessGone cordons a Node that is not deleted. During concurrent removals, it first waits for
// the end of the head start, because it needs no request once the Node is gone.
func (r *Reconciler) cordonUnlessGone(ctx context.Context, s *scope, c *clearing) error {
	if c.nodeWasDeleted {
		return nil
	}
	if c.concurrent {
		<-c.headStart.over
		if c.nodeJustDeleted.Load() && s.node(ctx) == nil { // a finalizer can keep a deleted Node
			s.steps.CordonedAt = cmp.Or(s.steps.CordonedAt, r.doneAt(s, true))
			return nil
		}
	}
	return r.cordon(ctx, s)
}

// letNodeGoFirst allows the Node's DELETE once the pods are marked, and then waits for the end of the
// head start.
func (c *clearing) letNodeGoFirst(marked <-chan struct{}) {
	awaitEither(marked, c.marking.over)
	c.marking.end()
	<-c.headStart.over
}

// giveWay waits until the other removals in the child cluster have deleted their Nodes and Machines,
// or until the head start is over.
func (c *clearing) giveWay() {
	if c == nil {
		return
	}
	c.burst.end()
	awaitEither(c.burst.over, c.headStart.over)
}

// endHeadStartAndWait ends the head start, and waits until the Node is cordoned and its pods are
// deleted. Several goroutines may call it.
func (c *clearing) endHeadStartAndWait() error {
	if c == nil {
		return nil
	}
	c.burst.end()
	c.headStart.end()
	c.goroutines.Wait()
	return failure.OfChild(errors.Join(c.cordonErr, c.podErr))
}

func awaitEither(a, b <-chan struct{}) {
	select {
	case <-a:
	case <-b:
	}
}
