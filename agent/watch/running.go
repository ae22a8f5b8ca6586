package watch

import (
	"context"
	"errors"
	"maps"
	"slices"

	"5spot.finos.org/node-reclaim/agent/match"
	"5spot.finos.org/node-reclaim/agent/process"
	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Record is the state of an armed Observer, as Change needs it.
type Record struct {
	Config reclaim.Config `json:"config"`
	// Running has the processes that do not count, sorted by PID.
	Running []Running `json:"running,omitempty"`
	// Tolerated has the processes that were left running at a locked desk, sorted by PID.
	Tolerated []Running `json:"tolerated,omitempty"`
}

// Running is a process that already ran when the entry that it matches was added to the
// configuration, or a fork of such a process. It counts once it calls exec.
type Running struct {
	PID       int    `json:"pid"`
	StartTime uint64 `json:"startTime"`
	Entry     string `json:"entry"`
	// Forked is true until the process calls exec.
	Forked bool `json:"forked,omitempty"`
}

func newRunning(hit process.Hit) Running {
	p := hit.Process
	return Running{PID: p.PID, StartTime: p.StartTime, Entry: hit.Rule.Entry, Forked: p.Forked}
}

// Entries returns the entries that the running processes match, sorted and without duplicates.
func (r Record) Entries() []string {
	var entries []string
	for _, p := range r.Running {
		entries = append(entries, p.Entry)
	}
	slices.Sort(entries)
	return slices.Compact(entries)
}

// exempt has the processes that do not count. It is immutable: each sweep replaces it.
type exempt struct {
	// before matches with the entries that were in force before others were added. It is nil once a
	// sweep has found the processes that ran at that time.
	before *match.Matcher
	// running is indexed by PID.
	running map[int]Running
}

func newExempt(last Record) *exempt {
	e := &exempt{before: match.New(last.Config), running: map[int]Running{}}
	for _, p := range last.Running {
		e.running[p.PID] = p
	}
	return e
}

// has reports whether p does not count, according to the previous sweeps.
func (e *exempt) has(p Running) bool {
	known := e.running[p.PID]
	if e.before != nil { // the configuration has changed, and possibly the first entry that p matches
		known.Entry = p.Entry
	}
	return known == p || p.Forked && hasEntry(e.running, p.Entry)
}

func hasEntry(running map[int]Running, entry string) bool {
	for _, p := range running {
		if p.Entry == entry {
			return true
		}
	}
	return false
}

// added reports whether a process matches only entries that are new.
func (e *exempt) added(ctx context.Context, r *process.Reader, hit process.Hit) bool {
	if e.before == nil {
		return false
	}
	p, err := r.Process(ctx, hit.Process.PID) // a Hit may have no arguments
	if err != nil {
		p = hit.Process
	}
	return !e.before.Judge(p).Fires()
}

// skipsRename reports whether a renamed process is left to the next sweep. Threads rename
// themselves often, which does not start a program.
func (e *exempt) skipsRename(pid int) bool {
	_, running := e.running[pid]
	return running || e.before != nil
}

// unread returns the exempt processes that a sweep has missed because they cannot be read now.
func (e *exempt) unread(ctx context.Context, r *process.Reader, m *match.Matcher, found map[int]Running) map[int]Running {
	left := map[int]Running{}
	for pid, p := range e.running {
		if _, again := found[pid]; again {
			continue
		}
		hit, err := r.Check(ctx, pid, m)
		if hit != nil && e.has(newRunning(*hit)) || err != nil && !errors.Is(err, process.ErrGone) {
			left[pid] = p
		}
	}
	return left
}

// swept stores the result of a complete sweep, and delivers a Record if it has changed.
func (o *Observer) swept(a *aim, running map[int]Running, tolerated []Running) {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := a.exempt.Swap(&exempt{running: running})
	if o.aim != a || a.recorded != nil && maps.Equal(last.running, running) && slices.Equal(a.recorded.Tolerated, tolerated) {
		return
	}
	a.recorded = &Record{Config: a.matcher.Config(), Running: byPID(running), Tolerated: tolerated}
	o.records.Put(*a.recorded)
}
