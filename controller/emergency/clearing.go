package emergency

import (
	"cmp"
	"context"
	"errors"
	"sync"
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

// startClearing cordons the Node, unless it is deleted, and marks and deletes its pods, even if the
// cordon fails. It sets s.marked, s.giveWay, s.cleared and s.clearingDeadline.
//
// If the host kills the pods, their deletes would only slow down those of Node and Machine, which
// have it do so. They are then postponed until s.cleared is called. During concurrent removals the
// cordon is postponed too, because it needs no request once the Node is gone.
func (r *Reconciler) startClearing(ctx context.Context, s *scope) {
	if !s.onChild() {
		s.giveWay, s.cleared = func() {}, func() error { return nil }
		return
	}
	removals := r.deleting.Load()
	marking, endMarking := context.WithTimeout(ctx, markLimit)
	headStart, endHeadStart := r.beginHeadStart(ctx)
	if s.recorded || s.node(ctx).UsesVolumes() || !r.hostKillsPods(ctx, s) {
		endHeadStart()
	}
	var group sync.WaitGroup
	var cordonErr, podErr error
	nodeDeleted := s.steps.NodeDeletedAt != nil
	s.takesPods = !nodeDeleted && s.steps.CordonedAt == nil
	if !nodeDeleted {
		group.Go(func() {
			if removals > 1 {
				<-headStart.Done()
				if s.deletedNode.Load() && s.node(ctx) == nil { // a finalizer can keep a deleted Node
					s.steps.CordonedAt = cmp.Or(s.steps.CordonedAt, r.doneAt(s, true))
					return
				}
			}
			cordonErr = r.cordon(ctx, s)
		})
	}
	group.Go(func() {
		defer endMarking()
		podErr = r.deletePods(ctx, s, nodeDeleted, func(marked <-chan struct{}) {
			awaitEither(marked, marking.Done())
			endMarking()
			<-headStart.Done()
		})
	})
	leaveBurst, burstOver := r.bursts.join(childcluster.Key(s.sm))
	waitLeft := r.PodKillWait - r.Now().Sub(s.steps.ObservedAt.Time)
	s.marked, s.clearingDeadline = marking.Done(), time.Now().Add(min(max(waitLeft, minClearingTimeout), podDeleteTimeout))
	s.giveWay = func() {
		leaveBurst()
		awaitEither(burstOver, headStart.Done())
	}
	s.cleared = func() error {
		leaveBurst()
		endHeadStart()
		group.Wait()
		return failure.OfChild(errors.Join(cordonErr, podErr))
	}
}

// kubeletNeedsTime reports whether to wait for the kubelet to kill the pods. If so, the requests
// of startClearing have ended.
func (r *Reconciler) kubeletNeedsTime(s *scope) bool {
	if !s.onChild() {
		return false
	}
	answered := make(chan error, 1)
	go func() { answered <- s.cleared() }()
	select {
	case <-answered: // removeUrgently returns the error
	case <-time.After(time.Until(s.clearingDeadline)):
		return false
	}
	limit := r.PodKillWait
	if s.steps.PodsDeletedAt == nil {
		limit = min(limit, podDeleteTimeout)
	}
	return s.steps.PodsGoneAt == nil && r.within(s.steps.ObservedAt, limit)
}

// beginHeadStart returns a context that ends when the deletes of pods must no longer wait. Removals
// that begin later extend it. Otherwise the pods of the first machines of a burst would delay the
// Nodes of all others.
func (r *Reconciler) beginHeadStart(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, end := context.WithCancel(ctx)
	go func() {
		defer end()
		for waited := time.Duration(0); waited < min(time.Duration(r.deleting.Load())*headStartDelay, headStartLimit); waited += headStartDelay {
			select {
			case <-ctx.Done():
				return
			case <-time.After(headStartDelay):
			}
		}
	}()
	return ctx, end
}

func awaitEither(a, b <-chan struct{}) {
	select {
	case <-a:
	case <-b:
	}
}
