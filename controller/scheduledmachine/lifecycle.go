package scheduledmachine

import (
	"context"
	"errors"
	"time"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// row is what happens in a state, and how the status shows it.
type row struct {
	phase v1alpha1.Phase
	// reason is that of the condition Ready. If it is empty, Ready repeats the first of MachineReady
	// and NodeTainted that is not True.
	reason string
	// steps run in this order until one of them waits.
	steps []step
}

// lifecycle returns the table of states. A new rule is a step in a row, or a new row with its case
// in decide. docs/concepts/architecture.md has the same table.
func (r *Reconciler) lifecycle() map[state]row {
	return map[state]row{
		closed:     {v1alpha1.PhaseInactive, v1alpha1.ReasonOutOfSchedule, nil},
		disabled:   {v1alpha1.PhaseDisabled, v1alpha1.ReasonScheduleDisabled, []step{awaitEnabled}},
		heldOut:    {v1alpha1.PhaseDisabled, v1alpha1.ReasonEmergencyReclaim, []step{awaitRelease}},
		terminated: {v1alpha1.PhaseTerminated, v1alpha1.ReasonKillSwitch, []step{awaitKillSwitch}},
		waitingToJoin: {v1alpha1.PhasePending, v1alpha1.ReasonPending, []step{
			r.awaitCluster, awaitResume("no machine is created"), awaitBackoff, r.awaitTurn, r.createMachine,
		}},
		joining: {v1alpha1.PhasePending, "", []step{
			awaitResume("its join is not retried"), cancelShutdown, r.followCorrection, r.followJoin, r.detectOutage, r.checkHealth,
		}},
		lent: {v1alpha1.PhaseActive, "", []step{
			awaitResume("its Node is not changed"), cancelShutdown, r.applyTaints, r.yieldAddress, r.detectOutage, r.checkHealth, awaitAgent,
		}},
		unready: {v1alpha1.PhasePending, "", []step{
			awaitResume("the machine is not replaced"), cancelShutdown, watchSilence, r.detectOutage, r.checkHealth,
		}},
		silent: {v1alpha1.PhasePending, "", []step{
			awaitResume("its pods are not released"), r.detectOutage, r.checkSilentHost, r.checkHealth,
		}},
		leaving: {v1alpha1.PhaseShuttingDown, v1alpha1.ReasonShuttingDown, []step{
			awaitResume("the machine is not removed"), recordShutdown, r.releasePods, r.awaitGrace, r.drain, awaitVolumes,
			awaitBootstrapData, r.awaitHost, markRemainingPods, r.deleteMachine,
		}},
		deleting:    {v1alpha1.PhaseShuttingDown, v1alpha1.ReasonShuttingDown, []step{r.awaitDeletion}},
		rejoining:   {v1alpha1.PhasePending, "", []step{r.awaitPreviousMachine}},
		finalizing:  {v1alpha1.PhaseShuttingDown, v1alpha1.ReasonShuttingDown, []step{r.finalize}},
		terminating: {v1alpha1.PhaseEmergencyRemove, v1alpha1.ReasonEmergencyRemove, []step{leaveToEmergency}},
		stalled:     {phase: v1alpha1.PhaseError}, // Ready has the reason of the Fault
	}
}

// observation returns the steps that collect the facts. None of them waits.
func (r *Reconciler) observation() []step {
	return []step{
		r.readSchedule,
		r.updateHold, // its message has the next opening of the schedule
		r.readCluster,
		r.readMachine,
		r.migrate,            // needs the Machine
		r.checkTemplates,     // needs the schedule and the Machine
		r.readNode,           // needs the Machine
		planTaints,           // needs the Node
		r.advanceReplacement, // needs all of the above
	}
}

// upkeep returns the steps that follow in every state. They are independent, and none of them waits.
func (r *Reconciler) upkeep() []step {
	return []step{r.leaveJoinQueue, r.wakeHost, r.markNode, r.checkHostClean}
}

// step is one idempotent part of a reconcile. It never sleeps: it returns what it waits for.
type step func(context.Context, *scope) (wait, error)

// wait is what a step waits for. The zero value means that the step is complete.
type wait struct {
	// message becomes status.message, and the later steps do not run. Without one, they do.
	message string
	// reason is that of the condition ShuttingDown, or of MachineReady for a host that refuses.
	reason string
	// until is when the step has to run again; zero if a watch event reports the change.
	until time.Time
}

// run runs steps until one of them waits or an API server fails. A Fault does not end them.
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
		s.fault, s.wake = errors.Join(s.fault, err), s.next(s.wake, result.until)
		if result.message != "" {
			s.waiting = result
			return
		}
	}
}
