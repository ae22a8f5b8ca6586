package reclaimer

import (
	"cmp"

	"5spot.finos.org/node-reclaim/agent/desk"
	"5spot.finos.org/node-reclaim/agent/watch"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Desk reports whether the owner is present, and keeps a lent host awake otherwise.
type Desk interface {
	Changes() <-chan desk.Presence
	SetLent(lent bool)
}

// deskKnown reports whether the agent can decide on the programs that already run.
func (r *Reclaimer) deskKnown() bool { return !r.config.LendWhileLocked || r.presence.State != "" }

// deskFree reports whether listed programs that already run are tolerated.
func (r *Reclaimer) deskFree() bool {
	return r.config.LendWhileLocked && r.presence.State == desk.Locked
}

// endTolerance has the observer armed again when the desk is no longer free. Its first sweep then
// finds a tolerated program that still runs. Locking the desk again does not undo this. The end of
// the locked session changes nothing, or a shutdown could count as a reclaim.
func (r *Reclaimer) endTolerance() {
	if !r.tolerating || r.deskFree() || r.config.LendWhileLocked && r.presence.State == desk.NoSessions {
		return
	}
	r.tolerating, r.armedWith, r.returned = false, "", r.presence.Reason()
	if r.record != nil {
		r.record = &watch.Record{Config: r.record.Config, Running: r.record.Running}
		r.opts.Record.Save(r.record)
	}
}

// reasonFor returns the reason of the request for a match.
func (r *Reclaimer) reasonFor(m watch.Match) string {
	return cmp.Or(r.returned, reclaim.ProcessMatch(m.Rule.Entry))
}

// reportLent notifies the Desk of whether this machine has a Node that runs pods and is not leaving.
func (r *Reclaimer) reportLent() {
	lent := r.view.Node.UID != "" && (r.current.State == Armed || r.current.State == Inert)
	if lent != r.lent {
		r.lent = lent
		r.opts.Desk.SetLent(lent)
	}
}
