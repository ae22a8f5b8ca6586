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

// startClearing starts to clear the Node in the background, in this order:
//
//  1. It cordons the Node, unless that is deleted. The next steps neither wait for the cordon nor
//     depend on its success.
//  2. It lists the pods and marks them with the condition DisruptionTarget. s.marked is closed when
//     that is done, or after markLimit.
//  3. It waits for the end of the head start, if the host kills the pods itself, the Node uses no
//     volumes and the removal is not recorded yet. The host kills the pods once the Node or the
//     Machine is deleted, and the pods' deletes would delay that.
//  4. It deletes the pods.
//
// During concurrent removals, the cordon also waits for the end of the head start, because it needs
// no request once the Node is gone.
//
// s.giveWay waits for the deletes of concurrent removals. s.cleared ends the head start, and waits
// for all steps. s.clearingDeadline limits that wait in waitForPodDeletes.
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

// waitForPodDeletes blocks until the requests of startClearing have ended, for at most
// podDeleteTimeout. It reports whether they have ended and the kubelet still needs time to kill the
// pods.
func (r *Reconciler) waitForPodDeletes(s *scope) bool {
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
