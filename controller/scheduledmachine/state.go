package scheduledmachine

import (
	"time"

	"5spot.finos.org/node-reclaim/controller/repair"
)

// state is where a ScheduledMachine is in its life. decide chooses it, and lifecycle has what
// happens in it.
type state string

// States without a Machine.
const (
	// closed: the schedule is closed.
	closed state = "Closed"
	// disabled: spec.enabled or spec.schedule.enabled is false.
	disabled state = "Disabled"
	// heldOut: the owner has reclaimed the machine, and it is not released yet.
	heldOut state = "HeldOut"
	// terminated: spec.killSwitch is true.
	terminated state = "Terminated"
	// waitingToJoin: the machine is due.
	waitingToJoin state = "WaitingToJoin"
	// finalizing: the ScheduledMachine is being deleted.
	finalizing state = "Finalizing"
)

// States with a Machine.
const (
	// joining: the Machine has no Node yet.
	joining state = "Joining"
	// lent: the Node is Ready.
	lent state = "Lent"
	// unready: the Node has registered, and is not Ready or no longer exists.
	unready state = "Unready"
	// silent: the kubelet has not reported for repair.SilenceTimeout, or not since the Node was taken out of
	// service.
	silent state = "Silent"
	// leaving: the machine is no longer due, is being replaced or may not join, or its Cluster is being deleted.
	leaving state = "Leaving"
	// deleting: the Machine is being deleted.
	deleting state = "Deleting"
	// rejoining: the Machine is being deleted, and the next one is due.
	rejoining state = "Rejoining"
	// terminating: spec.killSwitch is true. Package emergency removes the machine.
	terminating state = "Terminating"
)

// stalled is the state while there is a Fault. An existing Machine stays until a user corrects the
// Fault, disables the ScheduledMachine or deletes it.
const stalled state = "Stalled"

// facts is everything that the state depends on.
type facts struct {
	// Of the ScheduledMachine:
	deleted, killSwitch, heldOut, disabled, open, fault, replacing bool
	// withdrawn reports whether a ban on joining removes the Machine.
	withdrawn bool
	// Of its Cluster and Machine:
	clusterDeleted, machine, machineDeleted, joined bool
	// Of its Node:
	ready, outOfService bool
	kubeletSilentFor    time.Duration
}

// decide returns the state. The first case that applies wins.
func decide(f facts) state {
	wanted := f.due() && !f.clusterDeleted && !f.replacing && !f.withdrawn
	switch {
	case !f.machine:
		return decideWithoutMachine(f)
	case f.killSwitch:
		return terminating
	case f.machineDeleted && wanted:
		return rejoining
	case f.machineDeleted:
		return deleting
	case f.stalled():
		return stalled
	case !wanted:
		return leaving
	case f.ready:
		return lent
	case !f.joined:
		return joining
	case f.outOfService, f.kubeletSilentFor >= repair.SilenceTimeout:
		return silent
	}
	return unready
}

func decideWithoutMachine(f facts) state {
	switch {
	case f.deleted:
		return finalizing
	case f.stalled():
		return stalled
	case f.killSwitch:
		return terminated
	case f.heldOut:
		return heldOut
	case f.disabled:
		return disabled
	case !f.open:
		return closed
	}
	return waitingToJoin
}

// due reports whether the spec and status want the machine in its cluster now.
func (f facts) due() bool { return f.open && !f.deleted && !f.killSwitch && !f.heldOut && !f.disabled }

func (f facts) stalled() bool { return f.fault && !f.deleted && !f.disabled }
