package replica

import (
	"context"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
	"5spot.finos.org/node-reclaim/test/sim/loop"
)

// Options are what a Replica runs on.
type Options struct {
	Loop              *loop.Loop
	Network           Network
	Management, Child *apiserver.Server
	// ChildKey is how ScheduledMachines name the child cluster.
	ChildKey childcluster.ClusterKey
	// Probe reports whether a host's SSH server answers.
	Probe func(ctx context.Context, address string) bool
	// Still reports whether polls of a machine would find nothing new until Resume is called. They
	// are skipped then.
	Still func(name string) bool
	// Log returns the logger of a reconcile; nil discards.
	Log    func(request string) logr.Logger
	Events events.EventRecorder
	Flags  Flags
	// Build returns the controllers to run. Nil means the product's.
	Build func(Environment) ([]setup.Controller, error)
}

// Environment is what the manager gives to reconcilers.
type Environment struct {
	// Client reads from the informer cache and writes to the API server; Live also reads from
	// there.
	Client   client.Client
	Live     client.Reader
	Children *childcluster.Cache
	Events   events.EventRecorder
	Registry *prometheus.Registry
	Flags    Flags
	// Now is the clock.
	Now func() time.Time
	// Probe reports whether a host's SSH server answers.
	Probe func(ctx context.Context, address string) bool
}

// Replica is one process of the controller. Its methods are called by the loop.
type Replica struct {
	// Registry has its metrics.
	Registry *prometheus.Registry

	loop        *loop.Loop
	network     Network
	childServer *apiserver.Server
	childKey    childcluster.ClusterKey
	log         func(string) logr.Logger
	still       func(string) bool

	management *informers
	child      *informers // nil while disconnected
	children   childcluster.Fake
	watches    []*watch
	queues     []*queue
	cancel     context.CancelFunc
	dead       bool
	// frozen is until when the process does not run, as on a virtual machine that is paused.
	frozen time.Time
}

// cachedClient reads from memory, as a manager's client does.
type cachedClient struct {
	client.Client
	memory apiserver.Reader
}

func (c cachedClient) Get(ctx context.Context, key types.NamespacedName, into client.Object, opts ...client.GetOption) error {
	return c.memory.Get(ctx, key, into, opts...)
}

func (c cachedClient) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	return c.memory.List(ctx, into, opts...)
}

// Start starts a process that leads from now on.
func Start(o Options) (*Replica, error) {
	r := &Replica{
		loop: o.Loop, network: o.Network, childServer: o.Child, childKey: o.ChildKey, log: o.Log, still: o.Still, children: childcluster.NewFake(),
		Registry: prometheus.NewRegistry(),
	}
	r.management = r.newInformers(o.Management, func(change apiserver.Change) { r.managementChanged(change, false) })
	live := apiserver.NewClient(o.Management, transport{r, o.Management})
	build := o.Build
	if build == nil {
		build = Product
	}
	controllers, err := build(Environment{
		Client:   cachedClient{live, apiserver.Reader{Tables: r.management.memory, Scheme: o.Management.Scheme}},
		Live:     live,
		Children: r.children.Cache,
		Now:      time.Now,
		Probe:    o.Probe,
		Events:   o.Events,
		Registry: r.Registry,
		Flags:    o.Flags,
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	for _, c := range controllers {
		if err := r.run(ctx, c, o.Management); err != nil {
			return nil, fmt.Errorf("starting the controller %s: %w", c.Name, err)
		}
	}
	r.loop.After(0, r.begin)
	return r, nil
}

// run starts a controller. Its workers wait until the loop hands out items.
func (r *Replica) run(ctx context.Context, c setup.Controller, management *apiserver.Server) error {
	running, err := controller.NewTypedUnmanaged(c.Name, r.options(c))
	if err != nil {
		return err
	}
	sources := c.Sources
	for _, w := range c.Watches {
		gvk, err := apiutil.GVKForObject(w.Object, management.Scheme)
		if err != nil {
			return err
		}
		added := &watch{Watch: w, kind: gvk.GroupKind()}
		r.watches = append(r.watches, added)
		sources = append(sources, added.source())
	}
	for _, s := range sources {
		if err := running.Watch(s); err != nil {
			return err
		}
	}
	go func() { _ = running.Start(ctx) }() // it has no error of its own after the start
	return nil
}

// options are the controller's own, with the loop's queue.
func (r *Replica) options(c setup.Controller) controller.Options {
	options := c.Options
	options.Reconciler = c.Reconciler
	options.SkipNameValidation = new(true)
	options.RecoverPanic = new(false)
	options.LogConstructor = func(request *reconcile.Request) logr.Logger {
		if r.log == nil || request == nil {
			return logr.Discard()
		}
		return r.log(request.Name)
	}
	options.NewQueue = func(_ string, limiter workqueue.TypedRateLimiter[reconcile.Request]) workqueue.TypedRateLimitingInterface[reconcile.Request] {
		q := newQueue(limiter, r)
		r.loop.Submit(c.Name, func() { r.addQueue(q) })
		return q
	}
	return options
}

func (r *Replica) addQueue(q *queue) {
	if r.dead {
		return
	}
	r.queues = append(r.queues, q)
	r.loop.AddQueue(q)
}

// begin passes all existing objects to the controllers.
func (r *Replica) begin() {
	for _, w := range r.watches {
		for _, object := range r.management.memory.All(w.kind) {
			w.handle(apiserver.Change{Kind: w.kind, New: object}, true)
		}
	}
}

func (r *Replica) managementChanged(change apiserver.Change, initial bool) {
	for _, w := range r.watches {
		w.handle(change, initial)
	}
}

// ManagementChanged passes a write to the watches of the process.
func (r *Replica) ManagementChanged(change apiserver.Change) { r.management.observe(change) }

// ChildChanged is ManagementChanged for the child cluster.
func (r *Replica) ChildChanged(change apiserver.Change) {
	if r.child != nil {
		r.child.observe(change)
	}
}

// Kill ends the process at once.
func (r *Replica) Kill() {
	if r.dead {
		return
	}
	r.dead = true
	r.cancel()
	for _, q := range r.queues {
		r.loop.RemoveQueue(q)
	}
}

// Resume ends the time in which polls of a machine's host are skipped.
func (r *Replica) Resume(name types.NamespacedName) {
	for _, q := range r.queues {
		q.resume(name)
	}
}

// Freeze pauses the process. Whatever arrives meanwhile it learns afterwards.
func (r *Replica) Freeze(until time.Time) {
	r.frozen = until
	r.loop.At(until, r.loop.Wake)
}

// thaw returns the time after d, or when the process runs again.
func (r *Replica) thaw(d time.Duration) time.Time {
	if due := r.loop.Now().Add(d); due.After(r.frozen) {
		return due
	}
	return r.frozen
}

// Dead reports whether the process was killed.
func (r *Replica) Dead() bool { return r.dead }
