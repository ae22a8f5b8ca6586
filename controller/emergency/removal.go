package emergency

import (
	"context"
	"errors"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
)

const (
	// followUpDelay is the requeue delay of the steps after the deletes.
	followUpDelay = time.Millisecond
	// followUpPriority is the queue priority of these steps, the lowest that spec.priority allows.
	followUpPriority = 0
	// followUpTimeout is the time after which these steps no longer wait for the deletes of other
	// machines.
	followUpTimeout = 5 * time.Second
)

// remove performs all steps of a removal that are possible now: the urgent part, then the rest.
func (r *Reconciler) remove(ctx context.Context, s *scope) (ctrl.Result, error) {
	if s.isCancelled() {
		return ctrl.Result{}, r.cancelTermination(ctx, s)
	}
	r.findNode(ctx, s)
	r.handleNewNode(ctx, s)
	if r.yields(s) {
		return ctrl.Result{RequeueAfter: pollInterval, Priority: new(followUpPriority)}, nil
	}
	first := !s.recorded
	wait, err := r.removeUrgently(ctx, s)
	switch {
	case errors.Is(err, errCalledOff) && !s.recorded:
		ctrl.LoggerFrom(ctx).Info("The removal was cancelled before it was recorded", "node", s.steps.NodeName)
		return ctrl.Result{}, ignoreGone(s.undoCordon(ctx))
	case err != nil && !r.completesDespite(ctx, s, err):
		return ctrl.Result{}, err
	case wait > 0:
		if wait > pollInterval { // the host is away
			r.copyHold(ctx, s)
		}
		return ctrl.Result{RequeueAfter: wait}, nil
	case first:
		return ctrl.Result{RequeueAfter: followUpDelay, Priority: new(followUpPriority)}, nil
	}
	r.copyHold(ctx, s)
	if wait, err := await(ctx, s, markPodsNotReady, r.awaitEvents, r.awaitPods, r.awaitMachine); wait > 0 || err != nil {
		return ctrl.Result{RequeueAfter: wait}, err
	}
	return ctrl.Result{}, r.storeResult(ctx, s)
}

// removeUrgently is the part of a removal that the owner waits for. Cordon and pods depend on
// the success of no other step.
func (r *Reconciler) removeUrgently(ctx context.Context, s *scope) (time.Duration, error) {
	if !s.recorded {
		r.deleting.Add(1)
		defer r.deleting.Add(-1)
	}
	s.agentListens = s.agentReportsDeletion(ctx)
	s.clearing = r.startClearing(ctx, s)
	wait, err := r.deleteNodeAndMachine(ctx, s)
	if wait == 0 && err == nil {
		s.clearing.giveWay()
	}
	return wait, errors.Join(err, s.clearing.endHeadStartAndWait())
}

// deleteNodeAndMachine stores the removal record, and then deletes both objects. In special cases it
// first waits for the child cluster's connection, the host, the volumes or the kubelet. In the usual
// case these four steps make no API request.
func (r *Reconciler) deleteNodeAndMachine(ctx context.Context, s *scope) (time.Duration, error) {
	if err := r.storeRecord(ctx, s); err != nil {
		return 0, err
	}
	if s.steps.NodeDeletedAt == nil && s.steps.MachineDeletedAt == nil {
		if wait, err := await(ctx, s, r.awaitConnection, r.awaitHost, r.awaitVolumes, r.awaitKubelet); wait > 0 || err != nil {
			return wait, err
		}
	}
	return 0, parallel(
		func() error { return r.deleteNode(ctx, s) },
		func() error { return r.deleteMachine(ctx, s) },
	)
}

// yields reports whether the steps after the deletes have to wait for the deletes of other machines.
func (r *Reconciler) yields(s *scope) bool {
	nodeAndPodsDeleted := s.steps.NodeDeletedAt != nil && s.steps.PodsDeletedAt != nil
	doneOnChild := !s.onChild() || nodeAndPodsDeleted
	deleted := s.steps.MachineDeletedAt != nil && doneOnChild
	return deleted && r.deleting.Load() > 0 && r.within(s.steps.ObservedAt, followUpTimeout)
}

// completesDespite reports whether the Machine no longer exists although a step on the child
// cluster failed. Package orphan retries that step.
func (r *Reconciler) completesDespite(ctx context.Context, s *scope, failure error) bool {
	machine, err := r.recordedMachine(ctx, s)
	if !s.recorded || err != nil || machine != nil {
		return false
	}
	ctrl.LoggerFrom(ctx).Error(failure, "The Machine is deleted, but removing its Node or pods from the child cluster failed", "node", s.steps.NodeName)
	return true
}
