package emergency

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// markLimit is how long the Node's DELETE waits for the condition DisruptionTarget on its pods. A
	// later condition still counts, because the guard kills the kubelet before it can report a failure.
	markLimit = 75 * time.Millisecond
	// A slow management cluster can delay the deletes of pods by headStartDelay for each removal that
	// has not reached its deletes, and by headStartLimit in all.
	headStartDelay = 250 * time.Millisecond
	headStartLimit = 2 * time.Second
)

// startClearing cordons the Node, unless it is deleted, and marks and deletes its pods, even if the
// cordon fails. It sets s.marked and s.cleared.
//
// If the host kills the pods, their deletes would only slow down those of Node and Machine, which
// have it do so. They are then postponed until s.cleared is called. During concurrent removals the
// cordon is postponed too, because it needs no write once the Node is deleted.
func (r *Reconciler) startClearing(ctx context.Context, s *scope) {
	if !s.onChild() {
		s.cleared = func() error { return nil }
		return
	}
	removals := r.deleting.Load()
	marking, endMarking := context.WithTimeout(ctx, markLimit)
	headStart, endHeadStart := context.WithTimeout(ctx, min(time.Duration(removals)*headStartDelay, headStartLimit))
	if s.recorded || s.node(ctx).UsesVolumes() || !r.hostKillsPods(ctx, s) {
		endHeadStart()
	}
	var group sync.WaitGroup
	var cordonErr, podErr error
	nodeDeleted := s.steps.NodeDeletedAt != nil
	if !nodeDeleted {
		group.Go(func() {
			if removals > 1 {
				<-headStart.Done()
			}
			cordonErr = r.cordon(ctx, s)
		})
	}
	group.Go(func() {
		defer endMarking()
		podErr = r.deletePods(ctx, s, nodeDeleted, func(marked <-chan struct{}) {
			select {
			case <-marked:
				endMarking()
			case <-marking.Done():
			}
			<-headStart.Done()
		})
	})
	s.marked, s.cleared = marking.Done(), func() error {
		endHeadStart()
		group.Wait()
		return errors.Join(cordonErr, podErr)
	}
}
