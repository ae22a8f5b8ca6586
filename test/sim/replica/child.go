package replica

import (
	"errors"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

var errAway = errors.New("listing the child cluster's Nodes: no answer")

// Connect connects the child cluster, as the controller childcluster does when it answers.
func (r *Replica) Connect() {
	if r.dead || r.child != nil {
		return
	}
	r.child = r.newInformers(r.childServer, func(change apiserver.Change) { r.childChanged(change) })
	reader := childcluster.FakeReader(apiserver.Reader{Tables: r.child.memory, Scheme: r.childServer.Scheme})
	r.children.Connect(r.childKey, reader, apiserver.NewClient(r.childServer, transport{r, r.childServer}))
	for _, node := range r.child.memory.All(schema.GroupKind{Kind: "Node"}) {
		r.children.NodeChanged(r.childKey, nil, node.(*corev1.Node))
	}
}

// Disconnect loses the child cluster, as the controller childcluster does when a probe fails.
func (r *Replica) Disconnect() {
	if r.child != nil {
		r.child.closed, r.child = true, nil
	}
	r.children.Lose(r.childKey, errAway)
}

func (r *Replica) childChanged(change apiserver.Change) {
	switch change.Kind.Kind {
	case "Node":
		var old, node *corev1.Node
		if change.Old != nil {
			old = change.Old.(*corev1.Node)
		}
		if change.New != nil {
			node = change.New.(*corev1.Node)
		}
		r.children.NodeChanged(r.childKey, old, node)
	case "ConfigMap", "Namespace":
		r.children.PlacedChanged(r.childKey)
	}
}
