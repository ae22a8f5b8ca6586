package childcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// errRestored is returned if the resourceVersions of a cluster have decreased, as after a restore
// of its etcd. A watch that resumes from before the restore gets neither events nor an error.
var errRestored = errors.New("the child cluster was restored from a backup")

// check returns an error if a connection cannot be used any more. A single check without an answer
// is tolerated, because a busy child cluster would otherwise also have to list its Nodes again.
func (c *Connection) check(ctx context.Context) error {
	if c.objects.Load() > 2*maxObjects {
		return fmt.Errorf("more than %d Nodes and ConfigMaps: %w", 2*maxObjects, ErrTooLarge)
	}
	err := c.probe(ctx)
	if err == nil || errors.Is(err, errRestored) || !errors.Is(Explain(err), ErrNotAnswering) {
		c.misses = 0
		return err
	}
	if c.misses++; c.misses > 1 {
		return err
	}
	return nil
}

// probe lists one Node, because everything else depends on that permission.
func (c *Connection) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	before := c.history.highest()
	var nodes corev1.NodeList
	if err := c.Client.List(ctx, &nodes, client.Limit(1)); err != nil {
		return fmt.Errorf("listing Nodes: %w", err)
	}
	if older(nodes.ResourceVersion, before) {
		return errRestored
	}
	c.history.observe(nodes.ResourceVersion)
	return nil
}

// history has the highest resourceVersion of Nodes that a connection has seen.
type history struct {
	mu      sync.Mutex
	version string
}

func (h *history) highest() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.version
}

func (h *history) observe(version string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if older(cmp.Or(h.version, "1"), version) {
		h.version = version
	}
}

func older(version, than string) bool {
	order, err := resourceversion.CompareResourceVersion(version, than)
	return err == nil && order < 0
}
