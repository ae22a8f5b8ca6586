package cluster

import (
	"context"
	"maps"
	"math/rand/v2"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata"
	"k8s.io/utils/clock"

	"5spot.finos.org/node-reclaim/agent/node"
)

// stableDelay is how long a watch has to last to reset the backoff: a proxy may end every watch at
// once. It is longer than any backoff.
const stableDelay = 10 * time.Second

// watched is one watched object.
type watched struct {
	api  metadata.ResourceInterface
	name string
	// saw handles a watch event, and reports whether the objects have to be read again.
	saw func(m *metav1.PartialObjectMetadata, gone bool) bool
}

// run watches until ctx ends.
func (w watched) run(ctx context.Context, c clock.Clock, changed func()) {
	_ = node.Backoff().DelayWithReset(c, stableDelay).Until(ctx, true, true, func(ctx context.Context) (bool, error) {
		w.once(ctx, changed)
		return false, nil
	})
}

// once watches until the server ends the watch, after five to ten minutes. The time is random, so
// that the installers of many nodes do not reconnect together. Without a resourceVersion, the
// server first sends the existing object.
func (w watched) once(ctx context.Context, changed func()) {
	seconds := 300 + rand.Int64N(300)
	own := fields.OneTermEqualSelector(metav1.ObjectNameField, w.name).String()
	events, err := w.api.Watch(ctx, metav1.ListOptions{FieldSelector: own, TimeoutSeconds: &seconds})
	if err != nil {
		return
	}
	w.follow(events, changed)
	changed() // the rights may have been removed, which ends the watch
}

func (w watched) follow(events watch.Interface, changed func()) {
	defer events.Stop()
	for event := range events.ResultChan() {
		m, isObject := event.Object.(*metav1.PartialObjectMetadata)
		if !isObject {
			return
		}
		if w.saw(m, event.Type == watch.Deleted) {
			changed()
		}
	}
}

// sawNode ignores the kubelet's heartbeats. A Node with another UID has to be read again, because
// its machine id is not part of the metadata.
func (c *Cluster) sawNode(m *metav1.PartialObjectMetadata, gone bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := &c.view.Node
	if known.Presence != Present || known.UID != string(m.UID) {
		return true
	}
	if gone {
		c.setNodeAbsent()
		return true
	}
	same := maps.Equal(known.Labels, m.Labels)
	known.Labels, known.At = m.Labels, c.opts.Clock.Now()
	return !same
}

// sawDaemonSet ignores the status, which changes with every pod. Otherwise each installer would
// read its objects once per pod during a rollout.
func (c *Cluster) sawDaemonSet(m *metav1.PartialObjectMetadata, gone bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := &c.view.DaemonSet
	if known.Presence != Present || known.UID != string(m.UID) {
		return true
	}
	known.At = c.opts.Clock.Now()
	if gone {
		*known = DaemonSet{Presence: Absent, At: known.At}
		return true
	}
	deleting := m.DeletionTimestamp != nil
	news := known.Deleting != deleting || known.Generation != m.Generation
	known.Deleting = deleting
	return news
}

// sawConfigMap always requests a read, because the content is not part of the metadata.
func (c *Cluster) sawConfigMap(*metav1.PartialObjectMetadata, bool) bool { return true }
