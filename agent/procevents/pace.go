package procevents

import "time"

const (
	// paceInterval is the time over which execs are counted.
	paceInterval = 20 * time.Millisecond
	// denseExecs is the number of execs per window from which they are dense: 500 a second.
	denseExecs = 10
	// napTimeout is the longest nap on an empty queue while execs are dense.
	napTimeout = 2 * time.Millisecond
)

// pace detects whether so many programs start, as in a build, that the next event is due soon.
// Naps then save the cost of putting the runtime to sleep and waking it for each event.
type pace struct {
	began time.Time
	n     int
	dense bool
}

// exec counts an exec.
func (p *pace) exec(now time.Time) {
	p.n++
	p.turn(now)
}

// turn begins a new window when the last one is over. A window that was much longer is not dense.
func (p *pace) turn(now time.Time) {
	took := now.Sub(p.began)
	if took < paceInterval {
		return
	}
	p.dense = p.n >= denseExecs && took < 2*paceInterval
	p.began, p.n = now, 0
}
