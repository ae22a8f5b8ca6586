package main

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// days are four weeks.
const days = 28

// attentive is how long before something is due no poll is skipped.
const attentive = 6 * time.Minute

// options are what a month depends on.
type options struct {
	sim.Options
	office
	// wake and whileLocked set spec.wakeOnLAN and spec.lendWhileLocked.
	wake, whileLocked bool
	// work gives the cluster work on two nights of five, and forWork adds the sample that follows it.
	work, forWork  bool
	name           string
	machines, days int
	// AfterReclaim and ReturnAfter are those of every ScheduledMachine; empty is the default.
	AfterReclaim v1beta1.AfterReclaim
	ReturnAfter  string
	// Administrator is how often every schedule is enabled again, from Monday at nine on. 0 is
	// never.
	Administrator time.Duration
	// inspect, if set, is called before each change of a host, its Node or its ScheduledMachine.
	inspect func(*sim.Host)
}

// month is one run.
type month struct {
	options
	w      *sim.World
	hosts  []*sim.Host
	owners map[*sim.Host]*owner
	jobs   []*job
	report report
}

// simulateSeeds runs a month for each of several seeds in parallel, and prints the reports.
func simulateSeeds(t *testing.T, o options, seeds int) []report {
	reports := make([]report, seeds)
	t.Run(o.name, func(t *testing.T) {
		for i := range reports {
			seeded := o
			seeded.Seed += uint64(i)
			t.Run(fmt.Sprint("seed ", seeded.Seed), func(t *testing.T) {
				t.Parallel()
				r := simulate(t, seeded)
				fmt.Printf("%s%s%snot lent, by phase: %v\n%s%s\n", r.Story, header, r.row(t.Name()), r.Unused, workHeader, r.workRow(t.Name()))
				reports[i] = r
			})
		}
	})
	return reports
}

// simulate runs a month. A rule that is violated fails the test.
func simulate(t *testing.T, o options) report {
	m := &month{options: o, owners: map[*sim.Host]*owner{}, report: report{Out: map[string]int{}, Unused: map[v1beta1.Phase]time.Duration{}}}
	o.Start, o.Observer = sim.Monday().Truncate(24*time.Hour), m
	var result report
	sim.Run(t, o.Options, func(t *testing.T, w *sim.World) {
		m.w = w
		m.populate()
		if o.work {
			m.planWork(t)
		}
		m.turn()
		m.resumeWaking()
		if o.Administrator > 0 {
			w.At(o.Start.Add(9*time.Hour), m.enableAll)
		}
		w.Pass(time.Duration(o.days) * 24 * time.Hour)
		m.close()
		result = m.report
		result.Unused = maps.Clone(result.Unused)
		if !o.forWork { // without work, no machine is lent
			m.callBack(result.Out)
		}
		if o.Trace != "" {
			result.Story = w.Story(o.Trace) + "\n"
		}
	})
	return result
}

func (m *month) populate() {
	for i := range m.machines {
		h := m.w.Add(fmt.Sprintf("ws-%02d", i+1), func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.Schedule, sm.Spec.ReturnAfter = schedule(), m.ReturnAfter
			sm.Spec.AfterReclaim = cmp.Or(m.AfterReclaim, sm.Spec.AfterReclaim)
			sm.Spec.LendWhileLocked = m.whileLocked
			if m.wake {
				sim.WakeOnLAN(sm)
			}
			if m.forWork {
				sm.Spec.Schedule = sharedSchedule()
			}
		})
		h.SuspendAfter, h.Battery = m.suspendAfter, float64(i) < m.laptops*float64(m.machines)
		if float64(m.machines-i) <= m.neverWake*float64(m.machines) {
			h.Break(sim.NoWakeOnLAN)
		}
		h.PowerOff()
		m.hosts = append(m.hosts, h)
		m.owners[h] = &owner{m: m, h: h, dice: rand.New(rand.NewPCG(m.Seed, uint64(i))), booked: time.Now()}
		m.owners[h].neverCloses = float64(i) < m.neverClose*float64(m.machines)
		m.owners[h].plan()
	}
}

// enableAll is what an administrator does who wants the machines back.
func (m *month) enableAll() {
	m.w.At(time.Now().Add(m.Administrator), m.enableAll)
	for _, h := range m.hosts {
		h.Edit(func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(true) })
	}
}

// turn books the accounts at every edge of the schedule, and has no poll skipped shortly before.
func (m *month) turn() {
	for _, h := range m.hosts {
		m.Changing(h)
		h.Resume()
	}
	day := time.Now().Truncate(24 * time.Hour)
	for _, edge := range []time.Duration{
		nightEnds*time.Hour - attentive, nightEnds * time.Hour, nightEnds*time.Hour + grace,
		nightBegins*time.Hour - attentive, nightBegins * time.Hour, (24+nightEnds)*time.Hour - attentive,
	} {
		if next := day.Add(edge); next.After(time.Now()) {
			m.w.At(next, m.turn)
			return
		}
	}
}

// mayWake reports whether a host that is off may get packets before the next call of resumeWaking.
func (m *month) mayWake(sm *v1beta1.ScheduledMachine) bool {
	record := sm.Status.Wake
	later := record != nil && record.NextAt != nil && time.Until(record.NextAt.Time) > time.Hour+attentive
	return m.wake && sm.Status.InSchedule && !sm.Status.Reclaim.Holds() && !later
}

// resumeWaking runs every hour, and has no poll skipped of a host that may get packets.
func (m *month) resumeWaking() {
	m.w.At(time.Now().Add(time.Hour), m.resumeWaking)
	for _, h := range m.hosts {
		if !h.On() && m.mayWake(h.SM()) {
			h.Resume()
		}
	}
}

// Still reports whether the controller waits for nothing but the schedule, the end of a hold, or a
// host that is off.
func (m *month) Still(h *sim.Host) bool {
	hold := h.SM().Status.Reclaim
	if open(time.Now().Add(attentive)) != open(time.Now()) || hold.Holds() && hold.ReturnsAt != nil && time.Until(hold.ReturnsAt.Time) <= attentive {
		return false
	}
	switch remote := h.RemoteMachine(); {
	case !h.On():
		return !m.mayWake(h.SM())
	case h.Phase() == v1beta1.PhasePending:
		// The host refuses until the program is closed. The controller has to have seen that once.
		return h.Runs(sim.Program) && !h.Tolerates(sim.Program) && remote != nil && remote.GetAnnotations()[v1beta1.JoinAttemptAnnotation] != ""
	}
	return slices.Contains([]v1beta1.Phase{v1beta1.PhaseActive, v1beta1.PhaseInactive, v1beta1.PhaseDisabled}, h.Phase())
}
