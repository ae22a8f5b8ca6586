package repair

import (
	"cmp"
	"time"
)

const (
	// NodeTimeout is how long a host that is up may be without a Ready Node.
	NodeTimeout = 15 * time.Minute
	// AgentTimeout is how long a Node may be without an armed agent.
	AgentTimeout = 10 * time.Minute
	// SilenceTimeout is how long a silent host keeps its pods. A reboot takes less.
	SilenceTimeout = 10 * time.Minute
	// sharedSilenceTimeout replaces SilenceTimeout while most hosts are silent.
	sharedSilenceTimeout = time.Hour
	// installTimeout replaces AgentTimeout while the agent's image is being pulled.
	installTimeout = time.Hour
	// recoveryTimeout is how long a machine gets to recover after the others have.
	recoveryTimeout = 10 * time.Minute

	// Limits of the time between two joins of a broken machine. maxBackoffWhileAllDown applies while
	// no machine works, because then none can show that the cause is gone.
	minBackoff, maxBackoff, maxBackoffWhileAllDown = 15 * time.Minute, 24 * time.Hour, 90 * time.Minute
)

// Decide returns what happens to each machine of a cluster. Its work is linear in their number.
func Decide(cluster Cluster, now time.Time) Plan {
	f := summarize(cluster, now)
	decisions := map[string]Decision{}
	for _, m := range cluster.Machines {
		d := f.decide(m)
		d.DeletePods = f.losesPods(m)
		if d != (Decision{}) {
			decisions[m.Name] = d
		}
	}
	return Plan{Decisions: decisions, Next: f.next}
}

// losesPods reports whether the owner has been unprotected for too long. It must not depend on other
// machines.
func (f *fleet) losesPods(m Machine) bool {
	return !m.UnprotectedSince.IsZero() && f.reached(m.UnprotectedSince.Add(AgentTimeout)) && f.reached(m.NotBefore)
}

func (f *fleet) decide(m Machine) Decision {
	switch m.State {
	case NoReadyNode, NoAgent:
		return f.decideReplacement(m)
	case SilentHost:
		return f.decideRelease(m)
	case BacksOff:
		if f.mayJoin(m) {
			return Decision{Action: Join}
		}
	}
	return Decision{}
}

func (f *fleet) decideReplacement(m Machine) Decision {
	switch {
	case f.hasTurn(m):
		return f.replace(m, time.Time{})
	case !f.isDown(m):
		return Decision{}
	case f.awaitsRollout(m):
		return Decision{Cause: AgentRollout}
	case f.helpedAt.After(m.Since):
		// A new Machine has helped another host of the same outage.
	case f.mostAreDown():
		return Decision{Cause: MostNodesDown}
	case f.recovers(m):
		return Decision{Cause: Recovering}
	}
	switch {
	case f.isBroken(m):
		return f.replace(m, f.endOfBackoff(m.TriedAt, m.Attempts+1))
	case f.isInstalling(m):
		return Decision{Cause: Installing}
	}
	return Decision{}
}

func (f *fleet) replace(m Machine, joinAt time.Time) Decision {
	othersBegan := f.beganToWorkAt.After(cmp.Or(m.FailedAt, m.TriedAt))
	return Decision{Action: Replace, JoinAt: joinAt, Alone: othersBegan && !f.mostAreDown()}
}

// isBroken reports whether the timeout of a machine is over.
func (f *fleet) isBroken(m Machine) bool {
	timeout := NodeTimeout
	if m.State == NoAgent {
		timeout = AgentTimeout
	}
	return f.reached(m.Since.Add(timeout)) && f.reached(m.NotBefore) && !f.isInstalling(m)
}

func (f *fleet) isInstalling(m Machine) bool {
	return m.Installs && !f.reached(m.Since.Add(installTimeout))
}

// awaitsRollout reports whether a replacement would let a bad release go on to the next Node.
func (f *fleet) awaitsRollout(m Machine) bool { return f.rollsOut && m.State == NoAgent }

// recovers reports whether the outage that a machine was part of has only just ended.
func (f *fleet) recovers(m Machine) bool {
	return m.InOutage || !f.reached(m.RecoveringSince.Add(recoveryTimeout))
}

func (f *fleet) decideRelease(m Machine) Decision {
	timedOut := f.reached(m.Since.Add(SilenceTimeout))
	switch {
	case f.isOff(m):
	case f.mostAreSilent():
		return Decision{Cause: MostNodesDown}
	case f.recovers(m):
		return Decision{Cause: Recovering}
	}
	if timedOut {
		return Decision{Action: ReleasePods}
	}
	return Decision{}
}

// mayJoin reports whether the backoff of a machine is over.
func (f *fleet) mayJoin(m Machine) bool {
	switch {
	case !f.reached(m.TriedAt.Add(minBackoff)):
		return false
	case f.repairedAt.After(m.TriedAt):
		return true
	case !m.Alone && f.beganToWorkAt.After(m.FailedAt):
		return true
	case f.mostAreDown():
		return f.hasTurn(m)
	}
	return f.reached(f.endOfBackoff(m.TriedAt, m.Attempts))
}

// endOfBackoff returns the time that is 15, 20, 40, 80 … minutes after the last join.
func (f *fleet) endOfBackoff(triedAt time.Time, attempts int32) time.Time {
	limit := maxBackoff
	if f.working == 0 {
		limit = maxBackoffWhileAllDown
	}
	backoff := 5 * time.Minute << min(max(attempts, 0), 16)
	return triedAt.Add(min(max(backoff, minBackoff), limit))
}
