// Package repair decides what happens to the machines of a child cluster that do not work.
//
// Decide is a pure function. Package fleet collects its facts, and package scheduledmachine applies
// its decisions. docs/concepts/hosts.md#repair explains the rules, and TestDecide has a row for each.
package repair

import "time"

// State is the health of a machine.
type State int

// The states of a machine.
const (
	// Absent: the machine is not due, or its host is off, refuses, or is in use by another machine. It
	// counts neither as working nor as down.
	Absent State = iota
	// Works: the Node is Ready, and has an armed agent if it needs one.
	Works
	// Joining: a Machine is being created or set up, or a broken one is being removed. A machine
	// whose Node does not work also has this state while its Cluster is paused.
	Joining
	// NoReadyNode: the host is up and willing, and has no Ready Node.
	NoReadyNode
	// NoAgent: the Node has no armed agent.
	NoAgent
	// SilentHost: neither the kubelet nor the host's SSH server answers.
	SilentHost
	// BacksOff: the broken Machine is gone, and the next one is not created yet.
	BacksOff
)

// Cluster has the facts of a child cluster.
type Cluster struct {
	Machines []Machine
	// RollsOut reports whether the agent's DaemonSet has Nodes left to update.
	RollsOut bool
}

// Machine has the facts of a ScheduledMachine. Times that do not apply are zero.
type Machine struct {
	Name  string
	State State
	// Since is when the state began.
	Since time.Time
	// TriedAt is when the last Machine was created.
	TriedAt time.Time
	// NotBefore is when the agent can have reported, after a start of the controller or an outage.
	NotBefore time.Time

	// UnprotectedSince is when a Node that is Ready lost its agent, in any state.
	UnprotectedSince time.Time
	// RunsPods reports whether a replacement would end pods.
	RunsPods bool
	// Released reports whether the pods of a silent host were released.
	Released bool
	// Installs reports whether the agent's image is being pulled without an error.
	Installs bool

	// Attempts is the number of broken Machines since the machine last worked. The removal of the
	// first began at FirstFailedAt, and that of the last at FailedAt.
	Attempts                int32
	FirstFailedAt, FailedAt time.Time
	// Alone is the value of Decision.Alone at the last replacement.
	Alone bool

	// InOutage reports whether the last decision had the cause AgentRollout or MostNodesDown.
	// RecoveringSince is when it got the cause Recovering.
	InOutage        bool
	RecoveringSince time.Time
}

// Action is what happens to a machine.
type Action int

// The actions.
const (
	// Keep changes nothing.
	Keep Action = iota
	// Replace removes the Machine.
	Replace
	// Join ends the backoff.
	Join
	// ReleasePods takes the Node of a silent host out of service.
	ReleasePods
)

// Cause is why a machine that does not work is kept. It is empty while only its timeout or backoff
// runs.
type Cause string

// The causes. All but Installing are reasons of the condition SharedOutage.
const (
	AgentRollout  Cause = "AgentRollout"
	MostNodesDown Cause = "MostNodesDown"
	Recovering    Cause = "Recovering"
	Installing    Cause = "Installing"
)

// Decision is what happens to one machine, and why.
type Decision struct {
	Action Action
	Cause  Cause
	// DeletePods reports whether the Node loses its pods, whatever the action is.
	DeletePods bool
	// With Replace: JoinAt is the end of the backoff that follows. Alone reports whether other machines
	// have begun to work since the previous failure, so that the host has a defect of its own.
	JoinAt time.Time
	Alone  bool
}

// Plan is the result of Decide.
type Plan struct {
	// Decisions has those that are not the zero value, by the name of the machine.
	Decisions map[string]Decision
	// Next is when the same facts may give another plan, or zero if they never do.
	Next time.Time
}
