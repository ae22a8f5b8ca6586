package childcluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// callTimeout limits one call. It is longer than ten seconds, the default timeout of an admission
	// webhook: otherwise a write that waits for the webhook would be cancelled at every retry. A dead
	// connection is detected earlier, see pingTimeout.
	callTimeout = 15 * time.Second
	// syncTimeout limits the first list of Nodes, for which a new connection waits.
	syncTimeout = 15 * time.Second
	// parallelWrites is the number of calls of Do that one child's API server gets at once; 110
	// pods are then deleted in 0.1 s.
	parallelWrites = 48
	// parallelEvictions is the number of evictions that it gets at once. A webhook can delay each of
	// them for seconds, and pod deletes of emergencies must not wait for that.
	parallelEvictions = 16
	// settleDelay is the time in which a control plane that has just started marks the Nodes that no
	// longer report: the election of its controller manager, and then a grace period of up to 50 s.
	settleDelay = 2 * time.Minute
)

// Connection is a connection to a child cluster.
type Connection struct {
	// reader reads from the informer cache: Nodes, the Namespace 5spot-system, and in it the
	// ConfigMaps with the label reclaim.LabelProjectedBy, each with only the fields that the
	// controller needs. Only Nodes are synced from the start; a read of the others waits for their
	// first list.
	reader client.Reader
	// Client calls the API server, without client-side throttling. It supports the kinds of
	// restMapper. Use it within Urgent or Do.
	Client client.Client

	slots, evictions, marks *semaphore.Weighted
	// createdAt may be the end of an outage of the child cluster.
	createdAt time.Time
	// kubeconfig is a hash of the kubeconfig of the connection.
	kubeconfig [sha256.Size]byte
	// misses is the number of consecutive checks without an answer. Only the reconciler uses it.
	misses int
	// history detects a restore. recheck requests a check of the connection.
	history history
	recheck func()
	// objects is the number of Nodes and ConfigMaps in memory.
	objects atomic.Int64
	// running ends with the connection, and with it all calls.
	running context.Context
	cancel  context.CancelFunc
	// done is closed when the informers have ended. It is nil while there are none.
	done chan struct{}
}

// newConnection returns a Connection that is not started.
func newConnection(reader client.Reader, direct client.Client) *Connection {
	running, cancel := context.WithCancel(context.Background())
	return &Connection{
		reader: reader, Client: direct, running: running, cancel: cancel, createdAt: time.Now(),
		slots: semaphore.NewWeighted(parallelWrites), evictions: semaphore.NewWeighted(parallelEvictions), marks: semaphore.NewWeighted(parallelWrites),
	}
}

// NodesAreCurrent reports whether a Node that is Ready has a kubelet that reports. After an outage of
// the control plane, every Node stays Ready for a while. c may be nil.
func (c *Connection) NodesAreCurrent() bool {
	return c != nil && time.Since(c.createdAt) >= settleDelay
}

// restMapper returns a mapper with the kinds that are used on child clusters. It replaces
// discovery, which would be one more answer to wait for and to limit.
func restMapper() meta.RESTMapper {
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(appsv1.SchemeGroupVersion.WithKind("DaemonSet"), meta.RESTScopeNamespace)
	for _, kind := range []string{"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"} {
		mapper.Add(admissionv1.SchemeGroupVersion.WithKind(kind), meta.RESTScopeRoot)
	}
	for kind, scope := range map[string]meta.RESTScope{
		"Node": meta.RESTScopeRoot, "Namespace": meta.RESTScopeRoot, "Pod": meta.RESTScopeNamespace, "ConfigMap": meta.RESTScopeNamespace,
		"Secret": meta.RESTScopeNamespace,
	} {
		mapper.Add(corev1.SchemeGroupVersion.WithKind(kind), scope)
		mapper.Add(corev1.SchemeGroupVersion.WithKind(kind+"List"), scope) // as discovery does
	}
	return mapper
}

// connect returns a connection after its Nodes are synced. Changes are reported to the handlers of
// the Cache.
func (c *Cache) connect(ctx context.Context, key ClusterKey, kubeconfig []byte) (*Connection, error) {
	config, err := ParseKubeconfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	connection := newConnection(nil, nil)
	connection.kubeconfig = sha256.Sum256(kubeconfig)
	connection.recheck = func() { c.requestCheck(key) }
	informers, err := connection.open(ctx, config)
	if err == nil {
		err = connection.start(ctx, c.log.WithValues("cluster", key.String()), key, informers, c)
	}
	if err != nil {
		connection.close()
		return nil, err
	}
	return connection, nil
}

// open creates the clients, and returns the informers behind reader after the API server has
// answered.
func (c *Connection) open(ctx context.Context, config *rest.Config) (cache.Cache, error) {
	httpClient, err := newHTTPClient(c.running, config)
	if err != nil {
		return nil, err
	}
	limited := *httpClient
	limited.Timeout = callTimeout // for calls whose context has no deadline; watches have no timeout
	c.Client, err = client.New(config, client.Options{HTTPClient: &limited, Scheme: scheme.Scheme, Mapper: restMapper()})
	if err != nil {
		return nil, fmt.Errorf("creating a client: %w", err)
	}
	if err := c.probe(ctx); err != nil {
		return nil, err // an informer would retry instead of returning the error
	}
	informers, err := cache.New(config, cache.Options{
		HTTPClient: httpClient, Scheme: scheme.Scheme, Mapper: restMapper(), ByObject: cachedObjects(), NewInformer: c.newInformer,
		ReaderFailOnMissingInformer: true, // a List of another kind would keep all of it in memory
	})
	if err != nil {
		return nil, fmt.Errorf("making informers: %w", err)
	}
	c.reader = informers
	return informers, nil
}

// start runs the informers, and returns when those of Nodes are synced.
func (c *Connection) start(ctx context.Context, log logr.Logger, key ClusterKey, informers cache.Cache, to *Cache) error {
	if err := watch(ctx, informers, &corev1.Node{}, c.nodeEvents(key, to.notify)); err != nil {
		return err
	}
	c.done = make(chan struct{})
	go func() {
		defer close(c.done)
		if err := informers.Start(logr.NewContext(c.running, log)); err != nil {
			log.Error(err, "The informers of a child cluster stopped")
		}
	}()
	syncing, stop := context.WithTimeout(ctx, syncTimeout)
	defer stop()
	if !informers.WaitForCacheSync(syncing) {
		return fmt.Errorf("listing all Nodes took longer than %s: %w", syncTimeout, ErrNotAnswering)
	}
	// A child cluster that refuses these lists is still one from which machines can be removed, so
	// their first list is not awaited.
	handler := c.agentObjectEvents(key, to.notifyAgentObjects)
	return errors.Join(watch(ctx, informers, &corev1.Namespace{}, handler), watch(ctx, informers, &corev1.ConfigMap{}, handler))
}

func watch(ctx context.Context, informers cache.Cache, object client.Object, handler toolscache.ResourceEventHandler) error {
	informer, err := informers.GetInformer(ctx, object, cache.BlockUntilSynced(false))
	if err != nil {
		return fmt.Errorf("watching %T: %w", object, err)
	}
	_, err = informer.AddEventHandler(handler)
	return err
}

// NodeHandler is called for every change of a Node in a connected cluster. old is nil for a new
// Node, new for a deleted one.
type NodeHandler func(key ClusterKey, old, new *Node)

// AgentObjects returns the agents' Namespace, if it exists, and their ConfigMaps from the informer
// cache. They must not be modified, and have only the fields that strip.go keeps.
func (c *Connection) AgentObjects(ctx context.Context) ([]corev1.Namespace, []corev1.ConfigMap, error) {
	var namespaces corev1.NamespaceList
	var configs corev1.ConfigMapList
	err := errors.Join(c.reader.List(ctx, &namespaces, client.UnsafeDisableDeepCopy), c.reader.List(ctx, &configs, client.UnsafeDisableDeepCopy))
	return namespaces.Items, configs.Items, err
}

func (c *Connection) nodeEvents(key ClusterKey, notify NodeHandler) toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc: func(obj any) {
			c.objects.Add(1)
			notify(key, nil, fromStripped(obj.(*corev1.Node)))
		},
		UpdateFunc: func(old, obj any) { notify(key, fromStripped(old.(*corev1.Node)), fromStripped(obj.(*corev1.Node))) },
		DeleteFunc: func(obj any) {
			c.objects.Add(-1)
			if gone, ok := obj.(toolscache.DeletedFinalStateUnknown); ok {
				obj = gone.Obj
			}
			if node, ok := obj.(*corev1.Node); ok {
				notify(key, fromStripped(node), nil)
			}
		},
	}
}

func (c *Connection) agentObjectEvents(key ClusterKey, notify ClusterHandler) toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(any) { c.objects.Add(1); notify(key) },
		UpdateFunc: func(any, any) { notify(key) },
		DeleteFunc: func(any) { c.objects.Add(-1); notify(key) },
	}
}

// close cancels all calls, closes the TCP connections, and returns when the informers have ended.
func (c *Connection) close() {
	c.cancel()
	if c.done != nil {
		<-c.done
	}
}

// Urgent runs one short call of an emergency. It does not wait for a slot, so pod deletes and
// evictions cannot delay it.
func (c *Connection) Urgent(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	defer context.AfterFunc(c.running, cancel)()
	return call(ctx)
}

// Do runs one short call: within callTimeout, at most parallelWrites of them at once, and no longer
// than the connection lasts.
func (c *Connection) Do(ctx context.Context, call func(context.Context) error) error {
	return c.limited(ctx, c.slots, call)
}

// Evict is Do for evictions, of which at most parallelEvictions run at once.
func (c *Connection) Evict(ctx context.Context, call func(context.Context) error) error {
	return c.limited(ctx, c.evictions, call)
}

// Mark is Do for the conditions of pods. It has its own slots, so that it cannot delay their deletes.
func (c *Connection) Mark(ctx context.Context, call func(context.Context) error) error {
	return c.limited(ctx, c.marks, call)
}

func (c *Connection) limited(ctx context.Context, slots *semaphore.Weighted, call func(context.Context) error) error {
	if err := slots.Acquire(ctx, 1); err != nil {
		return err
	}
	defer slots.Release(1)
	return c.Urgent(ctx, call)
}
