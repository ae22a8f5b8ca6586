package reclaimer

import (
	"slices"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/watch"
)

// RecordFile stores the observer's last Record across restarts of the agent.
type RecordFile interface {
	// Load returns nil if there is none.
	Load() *watch.Record
	// Save removes the file if r is nil.
	Save(r *watch.Record)
}

// arm arms the observer. Only if the agent was armed until now, also before a restart, are running
// processes exempt from new entries. After a reclaim or an opt-in they match at once, unless
// the desk is free.
func (r *Reclaimer) arm() {
	r.armedWith, r.armedAt = r.hash, r.opts.Clock.Now()
	m := match.New(r.config.Config)
	switch {
	case r.record != nil:
		r.changing = true
		r.opts.Observer.Change(m, *r.record)
	case r.deskFree() && r.returned == "":
		r.changing, r.tolerating = true, true
		r.opts.Observer.Tolerate(m)
	default:
		r.changing = r.config.LendWhileLocked // the Node takes no pods until the sweep has found no program
		r.opts.Observer.Arm(m)
	}
}

// disarm disarms the observer and deletes the Record.
func (r *Reclaimer) disarm() {
	r.tolerating, r.returned = false, ""
	if r.armedWith != "" {
		r.armedWith = ""
		r.opts.Observer.Disarm()
	}
	if r.record != nil {
		r.record = nil
		r.opts.Record.Save(nil)
	}
}

// onRecord handles the result of a sweep. It logs the entries that do not count yet when they
// change.
func (r *Reclaimer) onRecord(next watch.Record) {
	before := r.alreadyRunning()
	r.record, r.changing = &next, false
	r.tolerating, r.returned = len(next.Tolerated) > 0, ""
	r.opts.Record.Save(r.record)
	if now := r.alreadyRunning(); len(now) > 0 && !slices.Equal(before, now) {
		r.opts.Log.Info("newly listed programs are already running, and will trigger a reclaim when they next start", "entries", now)
	}
}

// alreadyRunning returns the entries that count only from the next start of such a program.
func (r *Reclaimer) alreadyRunning() []string {
	if r.record == nil {
		return nil
	}
	return r.record.Entries()
}
