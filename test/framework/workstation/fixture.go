package workstation

import (
	"context"
	"os"
	"path/filepath"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

// Fixture is a workstation for a benchmark.
type Fixture struct {
	*Workstation
	ControlPlane *controlplane.ControlPlane
	// Agent is the path of the agent's binary. Owner is that of a program that the configuration
	// matches, a copy of sleep.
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
	if f.Owner, err = CopyOfSleep(w.dir, owner); err != nil {
		return nil, err
	}
	return f, w.Match(owner)
}

// CopyOfSleep creates a program of that name in dir. Its argument is the number of seconds for
// which it runs.
func CopyOfSleep(dir, name string) (string, error) {
	program, err := os.ReadFile("/bin/sleep")
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	return path, os.WriteFile(path, program, 0o700)
}
