package repair

import (
	"cmp"
	"slices"
	"time"

	"5spot.finos.org/node-reclaim/internal/times"
)

// A new Machine does not repair a network, but it does repair a new CA of the child cluster. So while
// most machines are down, they are tried one at a time.
const (
	// turnInterval is the time between two turns.
	turnInterval = 15 * time.Minute
	// Of the machines that still run pods, the first is taken after firstLossDelay, and then one every
	// lossInterval.
	firstLossDelay, lossInterval = 30 * time.Minute, time.Hour
)

func (f *fleet) hasTurn(m Machine) bool { return f.turn != "" && f.turn == m.Name }

// nextTurn returns the name of the machine whose turn has come, or "".
func (f *fleet) nextTurn(machines []Machine) string {
	last, lastLoss := f.lastTurn(machines)
	if !f.reached(touchedAt(last).Add(turnInterval)) {
		if last.State == BacksOff {
			return last.Name // its Machine is removed, and its turn goes on with the join
		}
		return ""
	}
	waiting := slices.DeleteFunc(slices.Clone(machines), func(m Machine) bool { return !f.awaitsTurn(m) })
	if !f.mayLosePods(waiting, lastLoss) {
		waiting = slices.DeleteFunc(waiting, f.hasPodsToLose)
	}
	if len(waiting) == 0 {
		return ""
	}
	return slices.MinFunc(waiting, func(a, b Machine) int {
		return cmp.Or(a.TriedAt.Compare(b.TriedAt), cmp.Compare(a.Name, b.Name))
	}).Name
}

// lastTurn returns the machine that had the last turn, and when one was last replaced for the first
// time. Hosts that are off or refuse are not down, so they pass their turn on.
func (f *fleet) lastTurn(machines []Machine) (last Machine, lastLoss time.Time) {
	for _, m := range machines {
		if m.Attempts == 0 || !f.isDown(m) {
			continue
		}
		if touchedAt(m).After(touchedAt(last)) {
			last = m
		}
		lastLoss = times.Later(lastLoss, m.FirstFailedAt)
	}
	return last, lastLoss
}

func touchedAt(m Machine) time.Time { return times.Later(m.TriedAt, m.FailedAt) }

func (f *fleet) awaitsTurn(m Machine) bool {
	switch m.State {
	case NoReadyNode, NoAgent:
		return f.isBroken(m) && !f.awaitsRollout(m)
	}
	return m.State == BacksOff
}

func (f *fleet) hasPodsToLose(m Machine) bool { return m.RunsPods && !f.losesPods(m) }

// mayLosePods reports whether a machine that runs pods may be the next one.
func (f *fleet) mayLosePods(waiting []Machine, lastLoss time.Time) bool {
	var start time.Time
	for _, m := range waiting {
		if f.hasPodsToLose(m) {
			start = times.Earlier(start, m.Since)
		}
	}
	if lastLoss.After(start) {
		return f.reached(lastLoss.Add(lossInterval))
	}
	return f.reached(start.Add(firstLossDelay))
}
