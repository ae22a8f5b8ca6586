package replica

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// informers keep a replica's memory of one server, and call handlers when it changes.
type informers struct {
	replica *Replica
	memory  apiserver.Tables
	// last is when the latest event of a kind is due: a watch keeps their order.
	last     map[schema.GroupKind]time.Time
	received func(apiserver.Change)
	closed   bool
}

func (r *Replica) newInformers(from *apiserver.Server, received func(apiserver.Change)) *informers {
	return &informers{replica: r, memory: from.Tables.Clone(), last: map[schema.GroupKind]time.Time{}, received: received}
}

// observe has a change arrive after its time on the way.
func (i *informers) observe(change apiserver.Change) {
	if i.closed {
		return
	}
	loop := i.replica.loop
	due := loop.Now().Add(i.replica.network.Lag(change))
	if last := i.last[change.Kind]; due.Before(last) {
		due = last
	}
	i.last[change.Kind] = due
	loop.At(due, func() { i.receive(change) })
}

func (i *informers) receive(change apiserver.Change) {
	if i.closed || i.replica.dead {
		return
	}
	if loop := i.replica.loop; loop.Now().Before(i.replica.frozen) {
		loop.At(i.replica.frozen, func() { i.receive(change) })
		return
	}
	if change.New == nil {
		i.memory.Remove(change.Kind, client.ObjectKeyFromObject(change.Old))
	} else {
		i.memory.Set(change.Kind, change.New)
	}
	i.received(change)
}

// watch connects a setup.Watch with the queue of its controller.
type watch struct {
	setup.Watch
	kind  schema.GroupKind
	ctx   context.Context // the controller's own, which handlers get
	queue workqueue.TypedRateLimitingInterface[reconcile.Request]
}

// source only learns the queue. Events come from the loop, so that their order is always the same.
func (w *watch) source() source.Source {
	return source.Func(func(ctx context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
		w.ctx, w.queue = ctx, queue
		return nil
	})
}

// handle passes a change on as controller-runtime does. initial is true for what was there when the
// process began.
func (w *watch) handle(change apiserver.Change, initial bool) {
	switch {
	case w.queue == nil || change.Kind != w.kind:
	case change.Old == nil:
		e := event.CreateEvent{Object: change.New, IsInInitialList: initial}
		if w.admit(func(p predicate.Predicate) bool { return p.Create(e) }) {
			w.Handler.Create(w.ctx, e, w.queue)
		}
	case change.New == nil:
		e := event.DeleteEvent{Object: change.Old}
		if w.admit(func(p predicate.Predicate) bool { return p.Delete(e) }) {
			w.Handler.Delete(w.ctx, e, w.queue)
		}
	default:
		e := event.UpdateEvent{ObjectOld: change.Old, ObjectNew: change.New}
		if w.admit(func(p predicate.Predicate) bool { return p.Update(e) }) {
			w.Handler.Update(w.ctx, e, w.queue)
		}
	}
}

func (w *watch) admit(ask func(predicate.Predicate) bool) bool {
	for _, p := range w.Predicates {
		if !ask(p) {
			return false
		}
	}
	return true
}
