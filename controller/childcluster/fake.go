package childcluster

import (
	"context"
	"fmt"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// Fake is a Cache for unit tests and simulations. Its child clusters are in-memory clients, and it
// connects only on request.
type Fake struct{ *Cache }

// NewFake returns a Fake without clusters.
func NewFake() Fake { return Fake{NewCache(nil, logr.Discard())} }

// Connect makes Get return a connection to c. reader replaces the informer cache and may lag behind
// c; see FakeReader.
func (f Fake) Connect(key ClusterKey, reader client.Reader, c client.Client) {
	f.set(key, entry{connection: newConnection(reader, c)})
	f.notifyConnection(key)
}

// Lose makes Get return err instead of a connection, and cancels the calls of the one that there
// was.
func (f Fake) Lose(key ClusterKey, err error) {
	f.set(key, entry{err: err})
	f.notifyConnection(key)
}

// NodeChanged calls the handlers of OnNode, as a watch event does. old is nil for a new Node, node
// for a deleted one.
func (f Fake) NodeChanged(key ClusterKey, old, node *corev1.Node) {
	f.notify(key, NodeOf(old), NodeOf(node))
}

// AgentObjectsChanged calls the handlers of OnAgentObjects.
func (f Fake) AgentObjectsChanged(key ClusterKey) { f.notifyAgentObjects(key) }

// FakeReader returns a reader for Connect: it knows the same objects and the same parts of them as
// the informer caches.
func FakeReader(c client.Reader) client.Reader { return fakeReader{c} }

type fakeReader struct{ client.Reader }

func (f fakeReader) Get(ctx context.Context, key client.ObjectKey, into client.Object, opts ...client.GetOption) error {
	if err := f.Reader.Get(ctx, key, into, opts...); err != nil {
		return err
	}
	return strip(into)
}

func (f fakeReader) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	if _, ok := into.(*corev1.ConfigMapList); ok {
		opts = append(opts, client.InNamespace(reclaim.Namespace), client.HasLabels{reclaim.LabelProjectedBy})
	}
	if err := f.Reader.List(ctx, into, opts...); err != nil {
		return err
	}
	return meta.EachListItem(into, strip)
}

func strip(object runtime.Object) error {
	switch into := object.(type) {
	case *corev1.Node:
		*into = *strippedNode(into)
	case *corev1.Namespace:
		*into = *strippedNamespace(into)
	case *corev1.ConfigMap:
		*into = *strippedConfigMap(into)
	default:
		return fmt.Errorf("a connection keeps no %T in memory", object)
	}
	return nil
}
