package repair

import (
	"time"

	"5spot.finos.org/node-reclaim/internal/times"
)

const (
	// minShared is the number of machines from which a cause can count as shared.
	minShared = 3
	// JoinTimeout is how long a first join may take before its machine counts as down.
	JoinTimeout = 5 * time.Minute
	// proofDelay is how long a machine has to work to show anything. A Node that registers without the
	// agent's taint seems to work until the controller has added it.
	proofDelay = time.Minute
)

// fleet is what the machines of a cluster have in common.
type fleet struct {
	// next is the earliest time for which reached has returned false.
	now, next time.Time
	rollsOut  bool
	// The numbers of machines. down includes those with a silent host.
	working, down, silentHosts int
	// beganToWorkAt is the last time at which a machine began to work, and repairedAt the last time at
	// which one did so after a replacement.
	beganToWorkAt, repairedAt time.Time
	// helpedAt is the start of the last replacement after which a machine works.
	helpedAt time.Time
	// turn is the name of the machine that is tried now, while most are down.
	turn string
}

func summarize(cluster Cluster, now time.Time) *fleet {
	f := &fleet{now: now, rollsOut: cluster.RollsOut}
	for _, m := range cluster.Machines {
		f.count(m)
	}
	if f.mostAreDown() {
		f.turn = f.nextTurn(cluster.Machines)
	}
	return f
}

func (f *fleet) count(m Machine) {
	switch {
	case m.State == Works:
		f.working++
		if !f.reached(m.Since.Add(proofDelay)) {
			return
		}
		f.beganToWorkAt = times.Later(f.beganToWorkAt, m.Since)
		if m.Attempts > 0 {
			f.repairedAt, f.helpedAt = times.Later(f.repairedAt, m.Since), times.Later(f.helpedAt, m.FailedAt)
		}
	case f.isDown(m):
		f.down++
		if m.State == SilentHost {
			f.silentHosts++
		}
	}
}

// isDown reports whether a machine should work and does not.
func (f *fleet) isDown(m Machine) bool {
	switch m.State {
	case NoReadyNode, NoAgent:
		return m.Attempts > 0 || f.reached(m.TriedAt.Add(JoinTimeout))
	case Joining, BacksOff:
		return m.Attempts > 0
	case SilentHost:
		return !f.isOff(m)
	}
	return false
}

// isOff reports whether a silent host counts as switched off.
func (f *fleet) isOff(m Machine) bool {
	return m.Released || f.reached(m.Since.Add(sharedSilenceTimeout))
}

func (f *fleet) mostAreDown() bool { return f.isMost(f.down) }

func (f *fleet) mostAreSilent() bool { return f.isMost(f.silentHosts) }

func (f *fleet) isMost(machines int) bool {
	return machines >= minShared && 2*machines > f.working+f.down
}

// reached reports whether a time has come. If not, the plan is due again then.
func (f *fleet) reached(t time.Time) bool {
	if !f.now.Before(t) {
		return true
	}
	f.next = times.Earlier(f.next, t)
	return false
}
