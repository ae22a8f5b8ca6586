package childcluster

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Cache has the connections to the child clusters. Its methods are safe for concurrent use, and the
// exported ones never wait for a child cluster.
type Cache struct {
	// Live reads the Secrets that spec.kubeconfigSecretRef names. They can have any type and name, so
	// the informer cache does not have them.
	Live client.Reader

	secrets client.Reader
	log     logr.Logger

	mu       sync.RWMutex
	clusters map[ClusterKey]entry
	handlers []NodeHandler
	agents   []ClusterHandler
	changed  []ClusterHandler
	// recheck enqueues a cluster for the Reconciler. It is nil before that has started.
	recheck func(ClusterKey)
}

// ClusterHandler is called for a change in a cluster.
type ClusterHandler func(key ClusterKey)

type entry struct {
	connection *Connection
	err        error
}

// NewCache returns a Cache that reads kubeconfig Secrets through secrets.
func NewCache(secrets client.Reader, log logr.Logger) *Cache {
	return &Cache{Live: secrets, secrets: secrets, log: log, clusters: map[ClusterKey]entry{}}
}

// OnNode adds a handler for the Nodes of all child clusters. It is called at once for those in
// memory, for some of them perhaps twice.
func (c *Cache) OnNode(ctx context.Context, h NodeHandler) error {
	c.mu.Lock()
	c.handlers = append(c.handlers, h)
	connected := maps.Clone(c.clusters)
	c.mu.Unlock()
	for key, e := range connected {
		if e.connection == nil {
			continue
		}
		nodes, err := e.connection.Nodes(ctx)
		if err != nil {
			return fmt.Errorf("child cluster %s: %w", key, err)
		}
		for _, node := range nodes {
			h(key, nil, node)
		}
	}
	return nil
}

// OnAgentObjects adds a handler for changes of Connection.AgentObjects.
func (c *Cache) OnAgentObjects(h ClusterHandler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.agents = append(c.agents, h)
}

// OnConnection adds a handler for changes of the result of Get.
func (c *Cache) OnConnection(h ClusterHandler) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed = append(c.changed, h)
}

// Get returns the connection, or an error with the cause. The text of the error is constant for one
// cause and can be used in a condition; see Explain.
func (c *Cache) Get(key ClusterKey) (*Connection, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	e, ok := c.clusters[key]
	if !ok {
		return nil, ErrConnecting
	}
	return e.connection, e.err
}

// Count returns the number of connected clusters, and of those without a connection.
func (c *Cache) Count() (connected, lost int) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, e := range c.clusters {
		if e.connection != nil {
			connected++
		} else {
			lost++
		}
	}
	return connected, lost
}

// reconnect updates the connection of a cluster after a change of its Secret, and checks that its
// API server answers. It waits for that child cluster. changed is true if the result of Get
// changes. An error is one of the management cluster, and changes nothing.
func (c *Cache) reconnect(ctx context.Context, key ClusterKey) (changed bool, err error) {
	kubeconfig, err := c.kubeconfig(ctx, key)
	if _, ok := errors.AsType[*secretError](err); ok {
		return c.set(key, entry{err: err}), nil
	}
	if err != nil {
		return false, err
	}
	current, _ := c.Get(key)
	if current != nil && current.kubeconfig == sha256.Sum256(kubeconfig) {
		err = current.check(ctx)
	} else {
		current, err = c.connect(ctx, key, kubeconfig)
	}
	if errors.Is(err, errRestored) {
		c.log.Info("Connecting again", "cluster", key.String(), "reason", err.Error())
		current, err = c.connect(ctx, key, kubeconfig)
	}
	if err != nil {
		return c.set(key, entry{err: Explain(err)}), nil
	}
	return c.set(key, entry{connection: current}), nil
}

// Disconnect closes the connection of a cluster that has no ScheduledMachine any more.
func (c *Cache) Disconnect(key ClusterKey) {
	c.set(key, entry{err: ErrConnecting})
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.clusters, key)
}

// Close ends all connections.
func (c *Cache) Close() {
	c.mu.RLock()
	keys := make([]ClusterKey, 0, len(c.clusters))
	for key := range c.clusters {
		keys = append(keys, key)
	}
	c.mu.RUnlock()
	for _, key := range keys {
		c.Disconnect(key)
	}
}

// set replaces an entry and closes the connection that it held.
func (c *Cache) set(key ClusterKey, e entry) (changed bool) {
	c.mu.Lock()
	old := c.clusters[key]
	c.clusters[key] = e
	c.mu.Unlock()
	if old.connection != nil && old.connection != e.connection {
		old.connection.cancel()
		go old.connection.close() // it waits for the informers
	}
	return old.connection != e.connection || text(old.err) != text(e.err)
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func (c *Cache) notifyConnection(key ClusterKey) {
	c.mu.RLock()
	handlers := c.changed
	c.mu.RUnlock()
	for _, h := range handlers {
		h(key)
	}
}

func (c *Cache) notifyAgentObjects(key ClusterKey) {
	c.mu.RLock()
	handlers := c.agents
	c.mu.RUnlock()
	for _, h := range handlers {
		h(key)
	}
}

func (c *Cache) notify(key ClusterKey, old, node *Node) {
	c.mu.RLock()
	handlers := c.handlers
	c.mu.RUnlock()
	for _, h := range handlers {
		h(key, old, node)
	}
}

func (c *Cache) requestCheck(key ClusterKey) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.recheck != nil {
		c.recheck(key)
	}
}
