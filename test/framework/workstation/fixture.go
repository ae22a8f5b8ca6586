package workstation

import (
	"context"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/idle"
)

// Fixture is a workstation for a benchmark.
type Fixture struct {
	*Workstation
	ControlPlane *controlplane.ControlPlane
	// Agent is the path of the agent's binary. Owner is that of a program that the configuration
	// matches, for idle.Command.
	Agent, Owner string
}

// NewFixture creates a Fixture, whose files are removed with the control plane. owner is the name
// of the program that matches.
func NewFixture(ctx context.Context, cp *controlplane.ControlPlane, owner string) (*Fixture, error) {
	w, err := New(cp, "ws-1", cp.File("ws-1"))
	if err != nil {
		return nil, err
	}
	f := &Fixture{Workstation: w, ControlPlane: cp}
	if f.Agent, err = BuildAgent(ctx, w.dir); err != nil {
		return nil, err
	}
	if f.Owner, err = idle.Install(w.dir, owner); err != nil {
		return nil, err
	}
	return f, w.Match(owner)
}
