package main

import (
	"cmp"
	"math/rand/v2"
	"time"

	"5spot.finos.org/node-reclaim/test/sim"
)

// How owners use their workstations. The shares are from 0 to 1.
const (
	// shutDown and sleep are the shares of evenings on which the owner switches the host off, or lets
	// it sleep. Otherwise it stays on.
	shutDown, sleep = 0.45, 0.2
	// workLate is the share of weekdays on which the owner stays until the night.
	workLate = 0.1
	// weekendVisit is the share of weekends on which the owner comes for two hours. With faults
	// it is every weekend, so that they hit more reclaims.
	weekendVisit = 0.25
	// leaveOpen is the share of evenings on which the program stays open on a host that is not
	// switched off.
	leaveOpen = 0.05
)

// owner is a person. Their days depend on the seed alone, not on what the controller does.
type owner struct {
	m                    *month
	h                    *sim.Host
	dice                 *rand.Rand
	present, neverCloses bool
	// opened is when the owner last started the program or returned to it, booked when the account was updated last.
	opened, booked time.Time
	// returns is the end of the last hold.
	returns time.Time
	// onUntil is until when the host would stay on without 5-Spot, after its owner has left.
	onUntil time.Time
}

func (o *owner) happens(share float64) bool { return o.dice.Float64() < share }

func (o *owner) between(earliest, latest time.Duration) time.Duration {
	return earliest + time.Duration(o.dice.Float64()*float64(latest-earliest))
}

// plan plans every day of the month.
func (o *owner) plan() {
	for day := range o.m.days {
		midnight := time.Now().Add(time.Duration(day) * 24 * time.Hour)
		switch midnight.Weekday() {
		case time.Saturday:
			comes := midnight.Add(o.between(9*time.Hour, 20*time.Hour))
			if o.happens(0.5) {
				comes = comes.Add(24 * time.Hour) // on Sunday
			}
			if o.happens(weekendVisit) || o.m.Faults {
				o.visit(comes, comes.Add(2*time.Hour))
			}
		case time.Sunday:
		default:
			leaves := o.between(17*time.Hour, 20*time.Hour)
			if o.happens(workLate) {
				leaves = o.between(21*time.Hour, 23*time.Hour)
			}
			o.visit(midnight.Add(o.between(8*time.Hour, 10*time.Hour)), midnight.Add(leaves))
		}
	}
}

// visit is the time from when the owner comes until they leave.
func (o *owner) visit(comes, leaves time.Time) {
	opens, closes := comes.Add(o.between(time.Minute, 15*time.Minute)), leaves.Add(-o.between(time.Minute, 15*time.Minute))
	w, evening := o.m.w, o.dice.Float64()
	staysOpen := o.happens(leaveOpen) || o.neverCloses
	if o.m.offAfter > 0 {
		closes, evening, staysOpen = leaves.Add(-o.m.offAfter), 0, false
	}
	w.At(comes, func() {
		o.h.PowerOn()
		o.attend(true)
	})
	w.At(opens, o.startProgram)
	if !staysOpen {
		w.At(closes, func() { o.h.Close(sim.Program) })
	}
	w.At(leaves.Add(11*time.Minute), o.h.Resume) // the controller acts after ten silent minutes
	w.At(leaves, func() {
		o.attend(false)
		o.onUntil = leaves
		switch {
		case evening < shutDown:
			o.h.PowerOff()
		case evening < shutDown+sleep:
			o.h.Sleep()
		default:
			o.onUntil = leaves.Add(cmp.Or(o.m.suspendAfter, days*24*time.Hour))
		}
	})
}

func (o *owner) attend(present bool) {
	o.m.Changing(o.h)
	o.present = present
	if !present {
		o.h.Lock()
		return
	}
	if o.h.Tolerates(sim.Program) {
		o.opened = time.Now()
	}
	o.h.Unlock()
}

func (o *owner) startProgram() {
	if !o.h.Runs(sim.Program) {
		o.h.Start(sim.Program)
		o.opened = time.Now()
	}
}
