package sim

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
	"5spot.finos.org/node-reclaim/test/sim/replica"
)

// Request is a call of the controller to an API server. Its String is "patch ScheduledMachine/status"
// or "delete Node", for example.
type Request struct {
	apiserver.Call
	// Child is false for the management cluster.
	Child bool
}

// Answer is what becomes of a Request. The zero value lets it pass.
type Answer struct {
	// Delay is added to the request's time on its way.
	Delay time.Duration
	// Refuse is returned, and the request has no effect.
	Refuse error
	// Lose has the request take effect, and the controller get a network error.
	Lose bool
	// Crash calls KillLeader before the answer arrives.
	Crash bool
}

// Intercept calls decide for every request that the controller sends, until stop is called. Of
// several answers, the first one that is not zero counts. decide must not let time pass.
func (w *World) Intercept(decide func(Request) Answer) (stop func()) {
	index := len(w.faults.interceptors)
	w.faults.interceptors = append(w.faults.interceptors, decide)
	return func() { w.faults.interceptors[index] = func(Request) Answer { return Answer{} } }
}

var errKilled = errors.New("the process was killed")

// transport carries a replica's calls to one server.
func (f *faults) transport(from *replica.Replica, to *apiserver.Server) apiserver.Transport {
	return func(ctx context.Context, call apiserver.Call, run func() error) error {
		m := &message{Request: Request{call, to == f.w.child}, from: from, run: run, result: make(chan error, 1)}
		key := strings.Join([]string{call.Kind.Kind, call.Key.Namespace, call.Key.Name, call.Verb, call.Subresource}, "/")
		f.w.loop.Submit(key, func() { f.send(m) })
		select {
		case err := <-m.result:
			return err
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// message is a Request on its way.
type message struct {
	Request
	from   *replica.Replica
	sent   time.Time
	run    func() error
	result chan error
}

// draw returns what a random number for the request is drawn for.
func (r Request) draw(purpose string) []string {
	return []string{r.Verb, r.Kind.Kind, r.Key.Name, r.Subresource, purpose}
}

func (f *faults) send(m *message) {
	if m.sent = m.from.Runs(time.Now()); m.from.Dead() {
		m.result <- errKilled
		return
	}
	if m.sent.After(time.Now()) {
		f.w.loop.At(m.sent, func() { f.send(m) })
		return
	}
	answer, back := f.answer(m.Request), f.w.between(200*time.Microsecond, time.Millisecond, m.draw("answer")...)
	f.w.loop.After(answer.Delay, func() {
		err := answer.Refuse
		if err == nil {
			err = f.deliver(m)
		}
		if answer.Lose {
			err = errors.New("read tcp: connection reset by peer")
		}
		if answer.Crash && !m.from.Dead() {
			f.w.KillLeader()
		}
		f.w.loop.At(m.from.Runs(time.Now().Add(back)), func() { m.result <- err })
	})
}

// answer returns the scenario's Answer, with the network's own delay and the random faults.
func (f *faults) answer(r Request) (a Answer) {
	for _, decide := range f.interceptors {
		a = cmp.Or(a, decide(r))
	}
	if a != (Answer{}) {
		f.w.note(r.Key.Name, "fault: %s gets %+v", r, a)
	}
	a.Delay += f.w.between(500*time.Microsecond, 3*time.Millisecond, r.draw("request")...)
	switch chance := f.w.chance(r.draw("fault")...); {
	case r.Child && f.childAway:
		a.Delay, a.Refuse = 2*time.Second, errors.New("dial tcp: i/o timeout")
	case !f.w.options.Faults:
	case chance < failedCalls/2:
		a.Refuse = apierrors.NewInternalError(errors.New("etcdserver: request timed out"))
	case chance < failedCalls:
		a.Lose = true
	case chance < failedCalls+conflicts && r.Subresource == "status":
		a.Refuse = apierrors.NewConflict(schema.GroupResource{Resource: r.Kind.Kind}, r.Key.Name, errors.New("the object has been modified"))
	}
	return a
}

// deliver has a request take effect. Of those whose sender was killed meanwhile, half do so late.
func (f *faults) deliver(m *message) error {
	if !m.from.Dead() {
		return f.serve(m)
	}
	if what := []string{"survives", m.Verb, m.Kind.Kind, m.Key.Name}; f.w.chance(what...) < 0.5 {
		f.w.loop.After(f.w.between(0, 2*leaseTakeOver, append(what, "late")...), func() { _ = f.serve(m) })
	}
	return errKilled
}

func (f *faults) serve(m *message) error {
	if f.strike(m, "before") {
		return errKilled
	}
	f.serving = m
	err := m.run()
	f.serving = nil
	if f.w.traced(m.Key.Name) {
		f.w.note(m.Key.Name, "  %s: error %v", m, err)
	}
	f.strike(m, "after")
	return err
}
