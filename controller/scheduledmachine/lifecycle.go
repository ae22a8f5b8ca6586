package scheduledmachine

import (
	"context"
	"errors"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// row is what happens in a state, and how the status shows it.
type row struct {
	phase v1beta1.Phase
	// reason is that of the condition Ready. If it is empty, Ready repeats the first of MachineReady
	// and NodeTainted that is not True.
	reason string
	// steps run in this order until one of them waits.
	steps []step
}

// lifecycle returns the table of states. A new rule is a step in a row, or a new row with its case
// in decide.
func (r *Reconciler) lifecycle() map[state]row {
	return map[state]row{
		closed:        {v1beta1.PhaseInactive, v1beta1.ReasonOutOfSchedule, nil},
		disabled:      {v1beta1.PhaseDisabled, v1beta1.ReasonScheduleDisabled, []step{awaitEnabled}},
		heldOut:       {v1beta1.PhaseDisabled, v1beta1.ReasonEmergencyReclaim, []step{awaitRelease}},
		terminated:    {v1beta1.PhaseTerminated, v1beta1.ReasonKillSwitch, []step{awaitKillSwitch}},
		waitingToJoin: {v1beta1.PhasePending, v1beta1.ReasonPending, []step{awaitPermission, r.awaitTurn, r.createMachine}},
		joining: {v1beta1.PhasePending, "", []step{
			awaitResume("its Machine is kept, and the provider may still join the host"), cancelShutdown, r.deleteAbandonedMachine,
			r.deleteOutdatedMachine, r.deleteMachineOfOtherHost, r.followJoin, reportHealth, r.replaceBrokenMachine,
		}},
		lent: {v1beta1.PhaseActive, "", []step{
			awaitResume("its Node is not changed"), cancelShutdown, r.applyTaints, r.replaceMovedMachine, reportHealth, r.replaceBrokenMachine, awaitAgent,
		}},
		unready: {v1beta1.PhasePending, "", []step{
			awaitResume("the machine is not replaced"), cancelShutdown, r.deleteAbandonedMachine, watchSilence, reportHealth, r.replaceBrokenMachine,
		}},
		silent: {v1beta1.PhasePending, "", []step{
			awaitResume("its pods are not released"), r.deleteAbandonedMachine, r.releaseSilentHost, reportHealth, r.replaceBrokenMachine,
		}},
		leaving: {v1beta1.PhaseShuttingDown, v1beta1.ReasonShuttingDown, []step{
			awaitResume("the machine is not removed"), recordShutdown, r.releasePods, r.awaitGrace, r.drain, r.enforceDrain, awaitVolumes,
			awaitBootstrapData, awaitConnection, r.awaitHost, markRemainingPods, r.deleteMachine,
		}},
		deleting:    {v1beta1.PhaseShuttingDown, v1beta1.ReasonShuttingDown, []step{r.enforceDrain, r.awaitDeletion}},
		rejoining:   {v1beta1.PhasePending, "", []step{r.awaitPreviousMachine}},
		finalizing:  {v1beta1.PhaseShuttingDown, v1beta1.ReasonShuttingDown, []step{r.finalize}},
		terminating: {v1beta1.PhaseEmergencyRemove, v1beta1.ReasonEmergencyRemove, []step{leaveToEmergency}},
		stalled:     {phase: v1beta1.PhaseError}, // Ready has the reason of the Fault
	}
}

// observation returns the steps that fill the scope. None of them waits, or writes to an API server.
func (r *Reconciler) observation() []step {
	return []step{
		r.readSchedule, r.readCluster, r.readMachine, r.expireMismatch, r.readNode, r.readChildConfig, planTaints,
		r.inspectHost, r.verifyJoin, r.recheckHostKey, r.readProviderQueue, r.diagnose, r.readDecision,
	}
}

// preparation returns the steps that precede those of every state, and may change which state that is.
// None of them waits.
func (r *Reconciler) preparation() []step {
	return []step{deleteUnprotectedPods, r.deleteDeadPods, r.updateHold, r.adopt, r.migrate, r.checkTemplates, checkEntries, recordCreation, updateReplacement}
}

// upkeep returns the steps that follow those of every state. None of them waits.
func (r *Reconciler) upkeep() []step {
	return []step{r.wakeHost, r.markNode, r.checkHostClean, r.confirmSilence, r.recordHostKey, watchAgent}
}

// step is one idempotent part of a reconcile. It never sleeps: it returns what it waits for.
type step func(context.Context, *scope) (wait, error)

// wait is what a step waits for. The zero value means that the step is complete.
type wait struct {
	// message becomes status.message, and the later steps do not run. Without one, they do.
	message string
	// reason is that of the conditions ShuttingDown and AwaitingProgress, or of MachineReady for a host
	// that refuses.
	reason string
	// explained is true if the owner or an operator's setting causes the wait. Any other wait has a
	// deadline, after which the machine needs a person.
	explained bool
	// until is when the step has to run again; zero if a watch event reports the change.
	until time.Time
	// inJoinQueue keeps the machine's place in the join queue. A reconcile without it frees the place.
	inJoinQueue bool
}

// run runs steps until one of them waits, is postponed, or an API server fails. A Fault does not end them.
func (s *scope) run(ctx context.Context, steps []step) {
	for _, step := range steps {
		if retry(s.fault) {
			return
		}
		result, err := step(ctx, s)
		if retry(err) {
			s.fault = err
			return
		}
		s.fault, s.requeue = errors.Join(s.fault, err), s.next(s.requeue, result.until)
		s.keepsPlace = s.keepsPlace || result.inJoinQueue
		if result.message != "" {
			s.waiting = result
			return
		}
	}
}
