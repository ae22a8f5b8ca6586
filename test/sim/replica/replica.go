// Package replica runs one process of the controller in virtual time: the product's wiring in
// controller-runtime's own controllers, with their predicates, handlers, workers and back-off. What
// the manager adds is simulated: work queues, and informer caches that lag behind the API server.
package replica

import (
	"context"
	"errors"
	"net/netip"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/setup"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
	"5spot.finos.org/node-reclaim/test/sim/loop"
)

// Options are what a Replica runs on.
type Options struct {
	Loop              *loop.Loop
	Management, Child *apiserver.Server
	// Transport returns what carries the calls to a server.
	Transport func(*Replica, *apiserver.Server) apiserver.Transport
	// Lag returns how long a watch event takes.
	Lag func(apiserver.Change) time.Duration
	// ChildKey is how ScheduledMachines name the child cluster.
	ChildKey childcluster.ClusterKey
	// Probe reports whether a host's SSH server answers.
	Probe func(ctx context.Context, address string) bool
	// ReadKey is Probe, and also returns the host's key.
	ReadKey func(ctx context.Context, address, preferredType string) (hostprobe.Key, bool)
	// Send delivers a Wake-on-LAN packet.
	Send func(ctx context.Context, to netip.AddrPort, packet []byte) error
	// Still reports whether polls of a machine would find nothing new until Resume is called. They
	// are skipped then.
	Still func(name string) bool
	// Log returns the logger of a reconcile.
	Log    func(request string) logr.Logger
	Events events.EventRecorder
	Flags  Flags
	Plant  Plant // optional
}

// Replica is one process of the controller. Its methods are called by the loop.
type Replica struct {
	Options
	// Registry has its metrics.
	Registry *prometheus.Registry

	management *informers
	child      *informers // nil while disconnected
	children   childcluster.Fake
	written    *written
	providers  providers
	watches    []*watch
	queues     []*queue
	cancel     context.CancelFunc
	dead       bool
	// frozen is until when the process does not run, as on a virtual machine that is paused.
	frozen time.Time
}

// Start starts a process that leads from now on.
func Start(o Options) *Replica {
	ctx, cancel := context.WithCancel(context.Background())
	r := &Replica{Options: o, Registry: prometheus.NewRegistry(), children: childcluster.NewFake(), cancel: cancel}
	r.management = r.newInformers(o.Management, func(change apiserver.Change) {
		for _, w := range r.watches {
			w.handle(ctx, change, false)
		}
		r.providers.handle(change)
		r.written.received() // last, because it lets reconciles continue
	})
	for _, c := range r.product() {
		r.run(ctx, c)
	}
	r.Loop.After(0, func() {
		for _, w := range r.watches {
			for _, object := range r.management.Tables.All(w.kind) {
				w.handle(ctx, apiserver.Change{Kind: w.kind, New: object}, true)
			}
		}
	})
	return r
}

// run starts a controller. Its workers wait until the loop hands out items.
func (r *Replica) run(ctx context.Context, c setup.Controller) {
	q := &queue{replica: r, done: make(chan struct{}), taken: map[reconcile.Request]bool{}}
	r.queues = append(r.queues, q)
	r.Loop.Submit(c.Name, func() { r.Loop.AddQueue(q) })
	options := c.Options
	options.Reconciler, options.SkipNameValidation, options.RecoverPanic = c.Reconciler, new(true), new(false)
	options.LogConstructor = func(request *reconcile.Request) logr.Logger {
		if request == nil {
			return logr.Discard()
		}
		return r.Log(request.Name)
	}
	options.NewQueue = func(_ string, limiter workqueue.TypedRateLimiter[reconcile.Request]) workqueue.TypedRateLimitingInterface[reconcile.Request] {
		q.limiter = limiter
		return q
	}
	running, err := controller.NewTypedUnmanaged(c.Name, options)
	utilruntime.Must(err)
	for _, w := range c.Watches {
		gvk, err := apiutil.GVKForObject(w.Object, r.Management.Scheme)
		utilruntime.Must(err)
		r.watches = append(r.watches, &watch{w, gvk.GroupKind(), q})
	}
	for _, s := range c.Sources {
		utilruntime.Must(running.Watch(s))
	}
	go func() { _ = running.Start(ctx) }() // it has no error of its own after the start
}

// Connect connects the child cluster, as the controller childcluster does when it answers.
func (r *Replica) Connect() {
	if r.dead || r.child != nil {
		return
	}
	r.child = r.newInformers(r.Child, func(change apiserver.Change) {
		switch change.Kind.Kind {
		case "Node":
			old, _ := change.Old.(*corev1.Node)
			node, _ := change.New.(*corev1.Node)
			r.children.NodeChanged(r.ChildKey, old, node)
		case "ConfigMap", "Namespace":
			r.children.AgentObjectsChanged(r.ChildKey)
		}
	})
	r.children.Connect(r.ChildKey, childcluster.FakeReader(r.child), apiserver.NewClient(r.Child, r.Transport(r, r.Child)))
	for _, node := range r.child.Tables.All(schema.GroupKind{Kind: "Node"}) {
		r.children.NodeChanged(r.ChildKey, nil, node.(*corev1.Node))
	}
}

// Disconnect loses the child cluster, as the controller childcluster does when a probe fails.
func (r *Replica) Disconnect() {
	if r.child != nil {
		r.child.closed, r.child = true, nil
	}
	r.children.Lose(r.ChildKey, errors.New("listing the child cluster's Nodes: no answer"))
}

// ManagementChanged passes a write to the watches of the process.
func (r *Replica) ManagementChanged(change apiserver.Change) { r.management.observe(change) }

// ChildChanged is ManagementChanged for the child cluster.
func (r *Replica) ChildChanged(change apiserver.Change) { r.child.observe(change) }

// Kill ends the process at once.
func (r *Replica) Kill() {
	r.dead = true
	r.cancel()
	for _, q := range r.queues {
		r.Loop.RemoveQueue(q)
	}
}

// Resume ends the time in which polls of a machine's host are skipped.
func (r *Replica) Resume(name types.NamespacedName) {
	for _, q := range r.queues {
		q.resume(reconcile.Request{NamespacedName: name})
	}
}

// Freeze pauses the process. Whatever arrives meanwhile it learns afterwards.
func (r *Replica) Freeze(until time.Time) { r.frozen = until }

// Runs returns the first moment from a time on at which the process is not frozen.
func (r *Replica) Runs(from time.Time) time.Time {
	if from.Before(r.frozen) {
		return r.frozen
	}
	return from
}

// Dead reports whether the process was killed.
func (r *Replica) Dead() bool { return r.dead }
