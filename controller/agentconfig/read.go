package agentconfig

import (
	"context"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// readChild reads a child cluster from its informer cache.
func (r *Reconciler) readChild(ctx context.Context, key childcluster.ClusterKey, connection *childcluster.Connection) (*observed, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	var namespaces corev1.NamespaceList
	var nodes corev1.NodeList
	var configs corev1.ConfigMapList
	for _, list := range []client.ObjectList{&namespaces, &nodes, &configs} {
		if err := connection.Reader.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return nil, &unreadableError{err}
		}
	}
	siblings, err := childcluster.SiblingsOf(ctx, r.Client, key)
	if err != nil {
		return nil, err
	}
	seen := newObserved(r.ownerID(key), namespaces.Items, nodes.Items, configs.Items)
	seen.suspended = r.Suspended
	for _, sm := range siblings {
		seen.leaveOut(sm)
	}
	return seen, nil
}

// leaveOut hides the Node and ConfigMap of a machine that is configured through another connection.
// Otherwise this pass would remove its agent.
func (o *observed) leaveOut(sm *v1alpha1.ScheduledMachine) {
	names := []string{sm.Name, strings.TrimPrefix(o.configOf[sm.Name], reclaim.ConfigMapName(""))}
	if sm.Status.NodeRef != nil {
		names = append(names, sm.Status.NodeRef.Name)
	}
	for _, name := range names {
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
	machines, err := capi.ListMachines(ctx, r.Client, r.Version, key.Namespace)
	if err != nil {
		return nil, err
	}
	lists, err := r.lists.get(key, scheduled)
	if err != nil {
		return nil, err
	}
	index := indexMachines(machines)
	if seen != nil && len(scheduled) > 0 {
		seen.machines = &index
	}
	all := make([]desired, len(scheduled))
	for i, sm := range scheduled {
		all[i] = desired{sm: sm, list: lists[sm.UID].list}
		if seen == nil {
			continue
		}
		if err := all[i].findNode(index, seen); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// machineIndex finds Machines without a scan for each ScheduledMachine.
type machineIndex struct {
	byName map[string]*unstructured.Unstructured
	// byNode has the Machines whose status refers to a Node.
	byNode map[string][]unstructured.Unstructured
}

func indexMachines(machines []unstructured.Unstructured) machineIndex {
	index := machineIndex{byName: make(map[string]*unstructured.Unstructured, len(machines)), byNode: map[string][]unstructured.Unstructured{}}
	for i := range machines {
		index.byName[machines[i].GetName()] = &machines[i]
		if node, ok := capi.NodeRef(&machines[i]); ok {
			index.byNode[node] = append(index.byNode[node], machines[i])
		}
	}
	return index
}

// findNode sets node, or doubtful if the Node may belong to another machine.
func (d *desired) findNode(index machineIndex, seen *observed) error {
	machine := index.byName[d.sm.Name]
	if machine == nil || !capi.OwnedBy(machine, d.sm) {
		return nil
	}
	ref, mapped := capi.NodeRef(machine)
	if !mapped {
		d.findUnmappedNode(machine, index, seen)
		return nil
	}
	name, err := capi.NodeName(d.sm, machine, index.byNode[ref])
	var mismatch *capi.MismatchError
	if errors.As(err, &mismatch) {
		d.doubtful = ref
		return nil
	}
	d.node = seen.nodes[name]
	return err
}

// findUnmappedNode sets node to one that has registered with the name of the Machine since that was
// created. Cluster API may map it only after it is Ready, or never.
func (d *desired) findUnmappedNode(machine *unstructured.Unstructured, index machineIndex, seen *observed) {
	node := seen.nodes[d.sm.Name]
	if node != nil && len(index.byNode[node.Name]) == 0 && !capi.KeepsHostname(d.sm, machine) &&
		!node.CreationTimestamp.Time.Before(machine.GetCreationTimestamp().Time) {
		d.node, d.unmapped = node, true
	}
}

// beingRemoved reports whether another reconciler is removing the machine from its cluster.
func beingRemoved(sm *v1alpha1.ScheduledMachine) bool {
	return sm.Status.RemovalUnderWay() != nil
}
