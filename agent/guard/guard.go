// Package guard signals 5spot-guard.service, which a join has installed on the host. On a signal it
// ends the cluster's pods, without k0smotron, the controller or the network.
package guard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

const (
	// pipePath is the named pipe that guard.sh reads. Each line is a signal, and has its reason.
	pipePath = "/var/lib/5spot-host/reclaim"
	// deletedPath is a named pipe for the UIDs of deleted Nodes. It does not exist on hosts with
	// clean-up commands of the user, and on those that have joined with 1.3.0 or earlier.
	deletedPath = "/var/lib/5spot-host/node-deleted"
	// nodePath exists once the guard has seen its Node, and leavingPath once it has ended the pods.
	nodePath    = "/var/lib/5spot-host/node"
	leavingPath = "/var/lib/5spot-host/leaving"
	// vetoPath is in the RuntimeDirectory of the agent's unit. It is a file because the command
	// reclaim and a restarted agent need it when the Node cannot be read.
	vetoPath = "/run/5spot-reclaim-agent/veto"
	// restartTimeout is longer than the RestartSec of the guard's unit.
	restartTimeout = 40 * time.Second
)

// ErrNoGuard means that the host has no guard, or one that does not take the signal.
var ErrNoGuard = errors.New("5spot-guard.service is not installed on this host, or is too old to accept requests")

// Guard is the guard of the host with this root directory.
type Guard struct{ Root string }

// Signal has the guard remove the cluster from the host. It waits for a guard that is restarting.
func (g Guard) Signal(ctx context.Context, reason string) error {
	err := wait.PollUntilContextTimeout(ctx, time.Second, restartTimeout, true, func(context.Context) (bool, error) {
		err := g.write(pipePath, reclaim.CleanReason(reason))
		if errors.Is(err, syscall.ENXIO) { // the pipe has no reader
			return false, nil
		}
		return true, err
	})
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ErrNoGuard
	case err != nil:
		return fmt.Errorf("signalling 5spot-guard.service: %w", err)
	}
	return nil
}

// NodeDeleted has the guard end the pods, if uid is that of its Node. It never waits: k0smotron's
// clean-up ends them, too, and stops the guard.
func (g Guard) NodeDeleted(uid string) error {
	err := g.write(deletedPath, uid)
	if errors.Is(err, fs.ErrNotExist) {
		return ErrNoGuard
	}
	return err
}

func (g Guard) write(path, line string) error {
	pipe, err := os.OpenFile(filepath.Join(g.Root, path), os.O_WRONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	_, err = pipe.WriteString(line + "\n")
	return errors.Join(err, pipe.Close())
}

// Vetoed reports whether the controller wanted requests to have no effect when the agent last read
// its Node.
func (g Guard) Vetoed() bool { return g.has(vetoPath) }

// Lent reports whether the guard's record shows a loan whose pods it has not ended.
func (g Guard) Lent() bool { return g.has(nodePath) && !g.has(leavingPath) }

// TakesDeletions reports whether the guard may end the pods as soon as the Node is deleted.
func (g Guard) TakesDeletions() bool { return g.has(deletedPath) }

func (g Guard) has(path string) bool {
	_, err := os.Stat(filepath.Join(g.Root, path))
	return err == nil
}

// SetVeto stores the result of Vetoed. It does nothing for an agent that systemd does not run.
func (g Guard) SetVeto(veto bool) (err error) {
	if path := filepath.Join(g.Root, vetoPath); veto {
		err = os.WriteFile(path, nil, 0o600)
	} else {
		err = os.Remove(path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
