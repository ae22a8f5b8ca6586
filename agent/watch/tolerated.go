package watch

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"

	"5spot.finos.org/node-reclaim/agent/process"
)

// tolerated has the listed programs that were left running at a locked desk, and those of their
// descendants that match. Unlike exempt processes, they also do not count after an exec. The feed
// adds to it, because a helper may outlive its parent. A nil tolerated has no process.
type tolerated struct {
	mu sync.Mutex
	// all is true until a sweep has found the processes that run.
	all bool
	// running is indexed by PID.
	running map[int]Running
}

func newTolerated(running []Running) *tolerated {
	if len(running) == 0 {
		return nil
	}
	t := &tolerated{running: map[int]Running{}}
	for _, p := range running {
		t.running[p.PID] = p
	}
	return t
}

// admits reports whether a process is tolerated, and remembers it if so.
func (t *tolerated) admits(fs *process.FS, p Running) bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.all && !t.related(fs, p) {
		return false
	}
	t.running[p.PID] = p
	return true
}

// related is also true for a process that has ended, because its parent is no longer known. A fork
// without exec is no start of a program, even if it has lost its parent.
func (t *tolerated) related(fs *process.FS, p Running) bool {
	if len(t.running) == 0 {
		return false
	}
	if p.Forked && hasEntry(t.running, p.Entry) {
		return true
	}
	found, err := fs.Descends(p.PID, func(pid int, startTime uint64) bool {
		known, is := t.running[pid]
		return is && known.StartTime == startTime
	})
	return found || errors.Is(err, process.ErrGone)
}

// swept forgets the processes that have ended, and returns the others, sorted by PID.
func (t *tolerated) swept(fs *process.FS) []Running {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all = false
	maps.DeleteFunc(t.running, func(_ int, p Running) bool { return fs.Ended(p.PID, p.StartTime) })
	return byPID(t.running)
}

func byPID(running map[int]Running) []Running {
	return slices.SortedFunc(maps.Values(running), func(a, b Running) int { return cmp.Compare(a.PID, b.PID) })
}
