package replica

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"

	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// informers keep a replica's memory of one server, and call handlers when it changes.
type informers struct {
	// mu guards the Reader, as in a real informer cache. A goroutine of the controller that wakes from
	// its own timer is not synchronized with the loop.
	mu sync.RWMutex
	apiserver.Reader
	replica *Replica
	// last is when the latest event of a kind is due: a watch keeps their order.
	last     map[schema.GroupKind]time.Time
	received func(apiserver.Change)
	closed   bool
}

func (r *Replica) newInformers(from *apiserver.Server, received func(apiserver.Change)) *informers {
	memory := apiserver.Reader{Tables: from.Tables.Clone(), Scheme: from.Scheme}
	return &informers{Reader: memory, replica: r, last: map[schema.GroupKind]time.Time{}, received: received}
}

func (i *informers) Get(ctx context.Context, key types.NamespacedName, into client.Object, opts ...client.GetOption) error {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return i.Reader.Get(ctx, key, into, opts...)
}

func (i *informers) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	i.mu.RLock()
	defer i.mu.RUnlock()
	return i.Reader.List(ctx, into, opts...)
}

// observe has a change arrive after its time on the way.
func (i *informers) observe(change apiserver.Change) {
	if i == nil {
		return
	}
	if due := time.Now().Add(i.replica.Lag(change)); due.After(i.last[change.Kind]) {
		i.last[change.Kind] = due
	}
	i.replica.Loop.At(i.last[change.Kind], func() { i.receive(change) })
}

func (i *informers) receive(change apiserver.Change) {
	switch r := i.replica; {
	case i.closed || r.dead:
	case time.Now().Before(r.frozen):
		r.Loop.At(r.frozen, func() { i.receive(change) })
	default:
		i.mu.Lock()
		i.Tables.Set(change.Kind, client.ObjectKeyFromObject(change.Object()), change.New)
		i.mu.Unlock()
		i.received(change)
	}
}

// cachedClient reads from memory, as a manager's client does.
type cachedClient struct {
	client.WithWatch
	memory client.Reader
}

func (c cachedClient) Get(ctx context.Context, key types.NamespacedName, into client.Object, opts ...client.GetOption) error {
	return c.memory.Get(ctx, key, into, opts...)
}

func (c cachedClient) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	return c.memory.List(ctx, into, opts...)
}

// watch connects a setup.Watch with the queue of its controller.
type watch struct {
	setup.Watch
	kind  schema.GroupKind
	queue *queue
}

// handle passes a change on as controller-runtime does. initial is true for what was there when the
// process began.
func (w *watch) handle(ctx context.Context, change apiserver.Change, initial bool) {
	switch all := predicate.And(w.Predicates...); {
	case change.Kind != w.kind:
	case change.Old == nil:
		if e := (event.CreateEvent{Object: change.New, IsInInitialList: initial}); all.Create(e) {
			w.Handler.Create(ctx, e, w.queue)
		}
	case change.New == nil:
		if e := (event.DeleteEvent{Object: change.Old}); all.Delete(e) {
			w.Handler.Delete(ctx, e, w.queue)
		}
	default:
		if e := (event.UpdateEvent{ObjectOld: change.Old, ObjectNew: change.New}); all.Update(e) {
			w.Handler.Update(ctx, e, w.queue)
		}
	}
}

// providers are the informers for schedule providers, by kind.
type providers struct {
	cache.Informers // nil: the methods that no controller calls are left out
	handlers        sync.Map
}

func (p *providers) GetInformer(_ context.Context, object client.Object, _ ...cache.InformerGetOption) (cache.Informer, error) {
	return providerInformer{all: p, kind: object.GetObjectKind().GroupVersionKind().GroupKind()}, nil
}

func (p *providers) handle(change apiserver.Change) {
	if handler, watched := p.handlers.Load(change.Kind); watched {
		handler.(toolscache.ResourceEventHandler).OnUpdate(change.Old, change.Object())
	}
}

type providerInformer struct {
	cache.Informer // nil
	all            *providers
	kind           schema.GroupKind
}

func (i providerInformer) AddEventHandler(handler toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	i.all.handlers.Store(i.kind, handler)
	return nil, nil
}

func (providerInformer) HasSynced() bool { return true }
