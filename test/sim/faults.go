package sim

import (
	"cmp"
	"errors"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// Faults are what goes wrong. Shares are from 0 to 1.
type Faults struct {
	// Calls is the share of API calls that fail. Half of them have their effect all the same.
	Calls float64
	// Conflicts is the share of updates that are refused for a newer object.
	Conflicts float64
	// Stalls is the share of changes of ScheduledMachines that informers learn up to half a minute
	// late.
	Stalls float64
	// Kills is how many controllers end in the middle of a reconcile in four weeks. Half of them
	// are only frozen, and go on when another one leads.
	Kills int
	// Away is how long the child cluster does not answer, each day.
	Away time.Duration
}

// DefaultFaults are those of a bad month.
func DefaultFaults() Faults {
	return Faults{Calls: 0.02, Conflicts: 0.01, Stalls: 0.01, Kills: 25, Away: 20 * time.Minute}
}

// faults is the network between the controller and the API servers, and the hand that pulls plugs.
type faults struct {
	w         *World
	childAway bool
	// killIn is how many steps of writes the leader has left to live; 0 while no kill is planned.
	killIn int
	// ambush has killIn begin with the next request of a Node.
	ambush bool
	// sender is the replica whose call is taking effect, and when it sent it.
	sender *replica.Replica
	sentAt time.Time
	down   outages

	interceptors []func(Request) Answer
	lags         map[string]time.Duration
}

var errReset = errors.New("read tcp: connection reset by peer")

var _ replica.Network = &faults{}

// plan spreads the faults over four weeks.
func (f *faults) plan() {
	const days = 28
	if f.w.options.Faults.Away > 0 {
		for day := range days {
			f.w.loop.At(f.moment("away", day, time.Duration(day)*24*time.Hour, 24*time.Hour), f.loseChild)
		}
	}
	for kill := range f.w.options.Faults.Kills {
		f.w.loop.At(f.moment("kill", kill, 0, time.Duration(days)*24*time.Hour), func() {
			if f.w.chance("ambush") < 0.5 {
				f.ambush = true
				return
			}
			f.killIn = f.steps()
		})
	}
}

// moment returns a time within a span of the month.
func (f *faults) moment(what string, number int, from, span time.Duration) time.Time {
	chance := f.w.chanceAt(time.Now(), what, strconv.Itoa(number))
	return time.Now().Add(from + time.Duration(chance*float64(span)))
}

// steps returns how many steps of writes the leader has left to live.
func (f *faults) steps() int { return 1 + int(f.w.chance("steps")*16) }

// requested is called when a Node asks for its removal: half of the kills wait for that.
func (f *faults) requested() {
	if f.ambush {
		f.ambush, f.killIn = false, f.steps()
	}
}

// Deliver implements replica.Network.
func (f *faults) Deliver(server *apiserver.Server, call apiserver.Call) replica.Delivery {
	what := []string{call.Verb, call.Kind.Kind, call.Key.Name, call.Subresource}
	d := replica.Delivery{
		Request: f.w.between(500*time.Microsecond, 3*time.Millisecond, append(what, "request")...),
		Answer:  f.w.between(200*time.Microsecond, time.Millisecond, append(what, "answer")...),
	}
	f.intercept(Request{call, server == f.w.child}, &d)
	if server == f.w.child && f.childAway {
		d.Request, d.Refused = 2*time.Second, errors.New("dial tcp: i/o timeout")
		return d
	}
	rates := f.w.options.Faults
	switch chance := f.w.chance(append(what, "fault")...); {
	case chance < rates.Calls/2:
		d.Refused = apierrors.NewInternalError(errors.New("etcdserver: request timed out"))
	case chance < rates.Calls:
		d.Lost = errReset
	case chance < rates.Calls+rates.Conflicts && call.Subresource == "status":
		d.Refused = apierrors.NewConflict(schema.GroupResource{Resource: call.Kind.Kind}, call.Key.Name, errors.New("the object has been modified"))
	}
	return d
}

// Lag implements replica.Network.
func (f *faults) Lag(change apiserver.Change) time.Duration {
	what := []string{change.Kind.Kind, change.Object().GetName(), change.Object().GetResourceVersion()}
	if change.Kind == scheduledMachineKind() && f.w.chance(append(what, "stall")...) < f.w.options.Faults.Stalls {
		return f.w.between(time.Second, 30*time.Second, append(what, "lag")...)
	}
	return f.lags[change.Kind.Kind] + f.w.between(500*time.Microsecond, 10*time.Millisecond, append(what, "lag")...)
}

// Arrives implements replica.Network.
func (f *faults) Arrives(from *replica.Replica, call apiserver.Call, sent time.Time) bool {
	if f.strikes(from, call) {
		f.kill(call, "before")
		return false
	}
	f.sender, f.sentAt = from, sent
	return true
}

// Arrived implements replica.Network.
func (f *faults) Arrived(from *replica.Replica, call apiserver.Call, err error) {
	f.sender = nil
	if f.w.traced(call.Key.Name) {
		f.w.note(call.Key.Name, "  %s: error %v", call, err)
	}
	if f.strikes(from, call) {
		f.kill(call, "after")
	}
}

// strikes reports whether the leader dies at this moment, right before a write or right after it.
func (f *faults) strikes(from *replica.Replica, call apiserver.Call) bool {
	if f.killIn == 0 || !call.Write() || from != f.w.leader || from.Dead() {
		return false
	}
	f.killIn--
	return f.killIn == 0
}

// Survives implements replica.Network.
func (f *faults) Survives(call apiserver.Call) (time.Duration, bool) {
	what := []string{"survives", call.Verb, call.Kind.Kind, call.Key.Name}
	return f.w.between(0, 2*leaseTakeOver, append(what, "late")...), f.w.chance(what...) < 0.5
}

// kill ends or freezes the leader.
func (f *faults) kill(call apiserver.Call, when string) {
	f.w.note(call.Key.Name, "fault: strikes %s %s", when, call)
	if f.w.chance("frozen") < 0.5 {
		f.w.FreezeLeader(frozenFor)
		return
	}
	f.w.KillLeader()
}

// loseChild takes the child cluster's API server away for a while.
func (f *faults) loseChild() {
	if !f.childAway {
		f.w.ChildDown()
		f.w.loop.After(f.w.options.Faults.Away, f.w.ChildUp)
	}
}

// intercept applies the answer of a scenario.
func (f *faults) intercept(request Request, d *replica.Delivery) {
	var answer Answer
	for _, decide := range f.interceptors {
		answer = cmp.Or(answer, decide(request))
	}
	if answer == (Answer{}) {
		return
	}
	f.w.note(request.Key.Name, "fault: %s gets %+v", request, answer)
	d.Request, d.Refused = d.Request+answer.Delay, answer.Refuse
	if answer.Lose {
		d.Lost = errReset
	}
	if answer.Crash {
		d.Then = f.w.KillLeader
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
		total = to.Sub(latest(from, o.since))
	}
	for i := len(o.past) - 1; i >= 0 && o.past[i][1].After(from); i-- {
		total += o.past[i][1].Sub(latest(from, o.past[i][0]))
	}
	return total
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
