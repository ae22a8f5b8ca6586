package replica

import (
	"context"
	"errors"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// Delivery is what becomes of one call.
type Delivery struct {
	// Request and Answer are how long the two take on their way.
	Request, Answer time.Duration
	// Refused is the answer of a call that has no effect.
	Refused error
	// Lost is the answer of a call that has its effect all the same.
	Lost error
	// Then is called, if it is set, before the answer is sent.
	Then func()
}

// Network decides what becomes of calls and watch events. Its methods are called by the loop.
type Network interface {
	// Deliver is called when a call is sent.
	Deliver(server *apiserver.Server, call apiserver.Call) Delivery
	// Lag returns how long a watch event takes.
	Lag(change apiserver.Change) time.Duration
	// Arrives is called when a call is about to take effect that was sent at a time. It returns
	// false when the call is lost at the last moment.
	Arrives(from *Replica, call apiserver.Call, sent time.Time) bool
	// Arrived is called with the server's answer.
	Arrived(from *Replica, call apiserver.Call, err error)
	// Survives reports whether a call takes effect whose sender was killed before it arrived, and
	// how much later.
	Survives(call apiserver.Call) (late time.Duration, survives bool)
}

var errKilled = errors.New("the process was killed")

// transport carries a replica's calls to one server.
type transport struct {
	replica *Replica
	server  *apiserver.Server
}

type answer struct {
	value any
	err   error
}

// Do implements apiserver.Transport.
func (t transport) Do(ctx context.Context, call apiserver.Call, run func() (any, error)) (any, error) {
	answers := make(chan answer, 1)
	key := strings.Join([]string{call.Kind.Kind, call.Key.Namespace, call.Key.Name, call.Verb, call.Subresource}, "/")
	t.replica.loop.Submit(key, func() { t.send(call, run, answers) })
	select {
	case a := <-answers:
		return a.value, a.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (t transport) send(call apiserver.Call, run func() (any, error), answers chan answer) {
	r := t.replica
	if r.dead {
		answers <- answer{err: errKilled}
		return
	}
	if now := r.loop.Now(); now.Before(r.frozen) {
		r.loop.At(r.frozen, func() { t.send(call, run, answers) })
		return
	}
	sent, delivery := r.loop.Now(), r.network.Deliver(t.server, call)
	r.loop.After(delivery.Request, func() {
		a := answer{err: delivery.Refused}
		switch {
		case a.err != nil:
		case r.dead:
			a.err = errKilled
			if late, survives := r.network.Survives(call); survives {
				r.loop.After(late, func() { t.arrive(call, sent, run) })
			}
		default:
			a = t.arrive(call, sent, run)
		}
		if delivery.Lost != nil {
			a = answer{err: delivery.Lost}
		}
		if delivery.Then != nil && !r.dead {
			delivery.Then()
		}
		r.loop.At(r.thaw(delivery.Answer), func() { answers <- a })
	})
}

func (t transport) arrive(call apiserver.Call, sent time.Time, run func() (any, error)) answer {
	if !t.replica.network.Arrives(t.replica, call, sent) {
		return answer{err: errKilled}
	}
	value, err := run()
	t.replica.network.Arrived(t.replica, call, err)
	return answer{value, err}
}
