package reclaimer

import (
	"time"

	"5spot.finos.org/node-reclaim/agent/config"
	"5spot.finos.org/node-reclaim/agent/node"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// State is the state of the agent.
type State string

const (
	// Inert means that there is nothing to match.
	Inert State = reclaim.StateInert
	// Armed means that a match makes a request.
	Armed State = reclaim.StateArmed
	// Requesting means that there was a match, and the request is not stored yet.
	Requesting State = reclaim.StateRequesting
	// Requested means that the Node carries a request.
	Requested State = reclaim.StateRequested
	// Standby means that this machine has no Node, or that other processes are hidden.
	Standby State = reclaim.StateStandby
)

// facts is everything that the state depends on.
type facts struct {
	config config.Snapshot
	view   node.View
	// optedOut is true if the Node of an installed agent has lost its label.
	optedOut bool
	// guarded is true if a match must reach the guard although no request can be stored.
	guarded bool
	pending bool
	mode    watch.Mode
	now     time.Time
}

// verdict is a state and its reason.
type verdict struct {
	State State
	Why   string
	// Watch is true if a match makes a request.
	Watch bool
}

// decide returns the state. It depends on the facts only, not on the previous state. While the API
// server does not answer, the agent stays armed, and a match is kept until it can be written.
func decide(f facts) verdict {
	request, requested := reclaim.RequestFrom(f.view.Node.Annotations, f.now)
	switch {
	case off(f.view.Standing):
		return verdict{State: Standby, Why: f.view.Detail, Watch: f.guarded && !f.pending && !requested && !f.config.Config.Inert()}
	case f.optedOut:
		return verdict{State: Standby, Why: "the Node's label " + reclaim.LabelAgent + " is gone"}
	case requested:
		return verdict{State: Requested, Why: request.Reason}
	case f.pending:
		return verdict{State: Requesting}
	case f.config.Config.Inert():
		return verdict{State: Inert, Why: whyInert(f.config)}
	case f.mode.Name == watch.ModeBlind: // not armed, but a match still counts
		return verdict{Standby, f.mode.Why, true}
	}
	return verdict{State: Armed, Watch: true}
}

func off(s node.Standing) bool {
	return s == node.Gone || s == node.Foreign || s == node.NoCredential
}

func whyInert(c config.Snapshot) string {
	switch {
	case !c.Present && c.Fault != nil:
		return "there has been no valid configuration yet"
	case !c.Present:
		return "there is no configuration file"
	}
	return "both lists of the configuration are empty"
}
