package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// promised is how soon after the start of a listed program no pod may run any more.
const promised = 5 * time.Second

// report is what a month was worth.
type report struct {
	// Idle is the time in which machines could have been lent, Lent the part in which they were;
	// Harm is the time in which pods ran beside an owner's program, or outside the schedule.
	Idle, Lent, Harm time.Duration
	// Night is all the time with the schedule open and the owner away, NightLent its lent part.
	Night, NightLent time.Duration
	// Awake is the time in which hosts were on only because of 5-Spot, and Worked the time that jobs ran.
	Awake, Worked time.Duration
	// Jobs counts those that arrived, and Done those that were complete before the schedule closed.
	// Waited is the longest time that one waited for a host.
	Jobs, Done int
	Waited     time.Duration
	// Unused is the part of Night in which machines were not lent, by phase.
	Unused          map[v1beta1.Phase]time.Duration
	Machines, Days  int
	Joins, Reclaims int
	// Out counts the machines that do not come back without an administrator, by cause.
	Out map[string]int
	// Story is that of the machine that is traced.
	Story string
}

const header = "| Settings | Hours lent | Harvest | Harm, in minutes | Machines out for good, and why | Joins per machine | Reclaims per machine |\n|---|---|---|---|---|---|---|\n"

func (r report) share() float64 { return 100 * r.NightLent.Hours() / r.Night.Hours() }

// weekly returns hours for each host and week.
func (r report) weekly(d time.Duration) float64 {
	return d.Hours() / float64(r.Machines) / float64(r.Days) * 7
}

func (r report) row(name string) string {
	perMachine := func(count int) float64 { return float64(count) / float64(r.Machines) }
	var out []string
	for _, cause := range slices.Sorted(maps.Keys(r.Out)) {
		out = append(out, fmt.Sprintf("%.0f %%: %s", 100*perMachine(r.Out[cause]), cause))
	}
	return fmt.Sprintf("| %s | %.1f %% | %.1f %% | %.0f | %s | %.1f | %.1f |\n", name, r.share(), 100*r.Lent.Hours()/r.Idle.Hours(), r.Harm.Minutes(),
		cmp.Or(strings.Join(out, "; "), "none"), perMachine(r.Joins), perMachine(r.Reclaims))
}

// Changing books the time since the host's last change. All that it reads was constant since then.
func (m *month) Changing(h *sim.Host) {
	o, r := m.owners[h], &m.report
	if o == nil {
		return
	}
	if m.inspect != nil {
		m.inspect(h)
	}
	if hold := h.SM().Status.Reclaim; hold.Holds() && hold.ReturnsAt != nil && !hold.ReturnsAt.Time.Equal(o.returns) {
		o.returns = hold.ReturnsAt.Time
		m.w.At(o.returns.Add(-attentive), h.Resume)
	}
	from, passed := o.booked, time.Since(o.booked)
	o.booked = time.Now()
	if open(from) && !o.present {
		r.bookNight(h, passed)
	}
	if h.On() && !o.present {
		r.Awake += max(0, min(passed, time.Since(o.onUntil)))
	}
	switch {
	case !h.On() || h.Containers() == 0:
	case m.ClosedFor(from) >= grace:
		r.Harm += passed
	case h.Runs(sim.Program) && !h.Tolerates(sim.Program):
		r.Harm += max(0, min(passed, time.Since(o.opened)-promised))
	}
}

// bookNight books time in which the schedule was open and the owner away.
func (r *report) bookNight(h *sim.Host, passed time.Duration) {
	var lent time.Duration
	if h.On() && h.Armed() && h.Schedulable() {
		lent = passed
	} else if passed > 0 {
		r.Unused[h.Phase()] += passed
	}
	r.Night, r.NightLent = r.Night+passed, r.NightLent+lent
	if h.On() && !h.Runs(sim.Program) {
		r.Idle, r.Lent = r.Idle+passed, r.Lent+lent
	}
}

// close ends the accounts.
func (m *month) close() {
	r := &m.report
	r.Machines, r.Days = len(m.hosts), m.days
	for _, h := range m.hosts {
		m.Changing(h)
		r.Joins += h.Joins()
		r.Reclaims += h.Reclaims()
		if !h.SM().Spec.IsEnabled() {
			r.Out["schedule disabled by a reclaim"]++
		}
	}
}

// callBack leaves all hosts on and idle, and counts those that are not lent within three days.
func (m *month) callBack(stuck map[string]int) {
	out := slices.DeleteFunc(slices.Clone(m.hosts), func(h *sim.Host) bool { return !h.SM().Spec.IsEnabled() })
	for _, h := range out {
		h.Close(sim.Program)
		h.PowerOn()
		h.Unlock() // or the desktop would suspend
	}
	for hour := 0; hour < 72 && len(out) > 0; hour++ {
		m.w.Pass(time.Hour)
		out = slices.DeleteFunc(out, lent)
	}
	for _, h := range out {
		stuck["stuck in phase "+string(h.Phase())]++
	}
}
