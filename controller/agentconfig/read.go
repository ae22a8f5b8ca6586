package agentconfig

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// readChild reads a child cluster from its informer cache.
func (r *Reconciler) readChild(ctx context.Context, key childcluster.ClusterKey, connection *childcluster.Connection) (*observed, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	nodes, nodesErr := connection.Nodes(ctx)
	namespaces, configs, err := connection.AgentObjects(ctx)
	if err := errors.Join(nodesErr, err); err != nil {
		return nil, &unreadableError{err}
	}
	siblings, err := childcluster.SiblingsOf(ctx, r.Client, key)
	if err != nil {
		return nil, err
	}
	seen := newObserved(r.ownerID(key), namespaces, nodes, configs)
	seen.suspended = r.Suspended
	for _, sm := range siblings {
		seen.leaveOut(sm.Name, cmp.Or(sm.Status.NodeRef, &v1beta1.NodeReference{}).Name)
	}
	unowned, err := capi.ListUnowned(ctx, r.Client, key.Namespace, key.ClusterName())
	if err != nil {
		return nil, err
	}
	for _, machine := range unowned {
		seen.leaveOut(machine.GetName(), "")
	}
	return seen, nil
}

// leaveOut hides the Node and ConfigMap of a machine that is configured through another connection,
// or that has lost its ScheduledMachine. Otherwise this pass would remove its agent.
func (o *observed) leaveOut(machine, node string) {
	for _, name := range []string{machine, node, strings.TrimPrefix(o.configOf[machine], reclaim.ConfigMapName(""))} {
		delete(o.nodes, name)
		delete(o.configs, reclaim.ConfigMapName(name))
	}
}

// unreadableError is returned if a child cluster rejects a list or does not complete it. Its text
// is constant, because it becomes a condition.
type unreadableError struct{ cause error }

func (e *unreadableError) Error() string {
	return "Namespace " + reclaim.Namespace + " and its ConfigMaps cannot be read from the child cluster"
}
func (e *unreadableError) Unwrap() error { return e.cause }

// readDesired returns the desired state of the ScheduledMachines of a child cluster. seen is nil if
// that cluster cannot be read; no Node is known then.
func (r *Reconciler) readDesired(ctx context.Context, key childcluster.ClusterKey, seen *observed) ([]desired, error) {
	scheduled, err := childcluster.MachinesOf(ctx, r.Client, key)
	if err != nil {
		return nil, err
	}
	machines, err := capi.ListMachines(ctx, r.Client, key.Namespace)
	if err != nil {
		return nil, err
	}
	lists, err := r.lists.get(key, scheduled)
	if err != nil {
		return nil, err
	}
	index := capi.ByNode(machines)
	if seen != nil && len(scheduled) > 0 {
		seen.machines = index
	}
	all := make([]desired, len(scheduled))
	for i, sm := range scheduled {
		all[i] = desired{sm: sm, list: lists[sm.UID].list}
		if seen != nil {
			all[i].findNode(index, seen)
		}
	}
	return all, nil
}

// findNode sets node, or doubtful if the Node may belong to another machine. A Node that Cluster API
// has not mapped counts if it has registered since the Machine was created.
func (d *desired) findNode(byNode map[string][]unstructured.Unstructured, seen *observed) {
	named := byNode[d.sm.Name]
	i := slices.IndexFunc(named, func(m unstructured.Unstructured) bool { return m.GetName() == d.sm.Name })
	if i < 0 || !capi.OwnedBy(&named[i], d.sm) {
		return
	}
	ref, _ := capi.NodeRef(&named[i])
	id := capi.Identify(d.sm, &named[i], byNode[cmp.Or(ref, d.sm.Name)])
	switch node := seen.nodes[id.Expected]; {
	case id.Mismatch != "":
		d.doubtful = ref
	case node != nil && !node.Created.Before(named[i].GetCreationTimestamp().Time):
		d.node, d.unmapped = node, true
	default:
		d.node = seen.nodes[id.Mapped]
	}
}

// beingRemoved reports whether another reconciler is removing the machine from its cluster.
func beingRemoved(sm *v1beta1.ScheduledMachine) bool {
	return sm.Status.RemovalUnderWay() != nil
}
