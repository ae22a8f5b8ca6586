package sim

import (
	"strconv"
	"time"

	"5spot.finos.org/node-reclaim/internal/times"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// The faults of a bad month.
const (
	// failedCalls is the share of API calls that fail. Half of them have their effect all the same.
	failedCalls = 0.02
	// conflicts is the share of status updates that are refused for a newer object.
	conflicts = 0.01
	// stalls is the share of changes of ScheduledMachines that informers learn up to 30 s late.
	stalls = 0.01
	// kills is how many leaders end in the middle of a reconcile. Half of them are only frozen.
	kills = 25
	// dailyOutage is how long the child cluster does not answer.
	dailyOutage = 20 * time.Minute
)

// faults is the network between the controller and the API servers, and the hand that pulls plugs.
type faults struct {
	w         *World
	childAway bool
	// killIn is how many steps of writes the leader has left to live; 0 while no kill is planned.
	killIn int
	// ambush has killIn begin with the next request of a Node.
	ambush bool
	// serving is the controller's request that is taking effect, or nil.
	serving *message
	down    outages

	interceptors []func(Request) Answer
	lags         map[string]time.Duration
}

// plan spreads the faults over four weeks.
func (f *faults) plan() {
	const days, day = 28, 24 * time.Hour
	for n := range days {
		f.w.loop.After(time.Duration(n)*day+f.w.between(0, day, "away", strconv.Itoa(n)), f.loseChild)
	}
	for n := range kills {
		f.w.loop.After(f.w.between(0, days*day, "kill", strconv.Itoa(n)), func() {
			if f.w.chance("ambush") < 0.5 {
				f.ambush = true
				return
			}
			f.killIn = f.steps()
		})
	}
}

// steps returns how many steps of writes the leader has left to live.
func (f *faults) steps() int { return 1 + int(f.w.chance("steps")*16) }

// requested is called when a Node asks for its removal: half of the kills wait for that.
func (f *faults) requested() {
	if f.ambush {
		f.ambush, f.killIn = false, f.steps()
	}
}

// lag returns how long a watch event takes.
func (f *faults) lag(change apiserver.Change) time.Duration {
	what := []string{change.Kind.Kind, change.Object().GetName(), change.Object().GetResourceVersion()}
	if f.w.options.Faults && change.Kind == scheduledMachineKind() && f.w.chance(append(what, "stall")...) < stalls {
		return f.w.between(time.Second, 30*time.Second, append(what, "lag")...)
	}
	return f.lags[change.Kind.Kind] + f.w.between(500*time.Microsecond, 10*time.Millisecond, append(what, "lag")...)
}

// strike kills or freezes the leader if that is due before or after this write, and reports that.
func (f *faults) strike(m *message, when string) bool {
	if f.killIn == 0 || !m.Write() || m.from != f.w.leader || m.from.Dead() {
		return false
	}
	if f.killIn--; f.killIn > 0 {
		return false
	}
	f.w.note(m.Key.Name, "fault: strikes %s %s", when, m)
	if f.w.chance("frozen") < 0.5 {
		f.w.FreezeLeader(frozenFor)
	} else {
		f.w.KillLeader()
	}
	return true
}

// loseChild takes the child cluster's API server away for a while.
func (f *faults) loseChild() {
	if !f.childAway {
		f.w.ChildDown()
		f.w.loop.After(dailyOutage, f.w.ChildUp)
	}
}

// outages are the times in which an API server was down or no controller led.
type outages struct {
	since time.Time // zero while all is well
	past  [][2]time.Time
}

func (o *outages) begin(at time.Time) {
	if o.since.IsZero() {
		o.since = at
	}
}

func (o *outages) end(at time.Time) {
	if !o.since.IsZero() {
		o.past = append(o.past, [2]time.Time{o.since, at})
		o.since = time.Time{}
	}
}

// during returns how much of the time from one moment to another they took.
func (o *outages) during(from, to time.Time) time.Duration {
	total := time.Duration(0)
	if !o.since.IsZero() {
		total = to.Sub(times.Later(from, o.since))
	}
	for i := len(o.past) - 1; i >= 0 && o.past[i][1].After(from); i-- {
		total += o.past[i][1].Sub(times.Later(from, o.past[i][0]))
	}
	return total
}
