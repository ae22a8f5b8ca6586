package childcluster

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Fields by which ScheduledMachines are indexed.
const (
	fieldClusterName = "spec.clusterName"
	fieldNodeNames   = "status.nodeNames"
)

// Index is one field index of the management cluster's informer cache.
type Index struct {
	Object client.Object
	Field  string
	Values client.IndexerFunc
}

// Indexes returns the indexes that MachinesOf and OwnersOf need. The manager registers
// them with AddIndexes, a test with the WithIndex of controller-runtime's fake client; see the
// package's documentation.
func Indexes() []Index {
	return []Index{
		{&v1beta1.ScheduledMachine{}, fieldClusterName, clusterNameOf},
		{&v1beta1.ScheduledMachine{}, fieldNodeNames, nodeNamesOf},
	}
}

// AddIndexes registers Indexes. It must be called before the manager starts.
func AddIndexes(ctx context.Context, indexer client.FieldIndexer) error {
	for _, index := range Indexes() {
		if err := indexer.IndexField(ctx, index.Object, index.Field, index.Values); err != nil {
			return fmt.Errorf("indexing ScheduledMachines by %s: %w", index.Field, err)
		}
	}
	return nil
}

func clusterNameOf(object client.Object) []string {
	return []string{object.(*v1beta1.ScheduledMachine).Spec.ClusterName}
}

// nodeNamesOf returns the Nodes that the status refers to. With useSystemHostname they are not
// named like the machine.
func nodeNamesOf(object client.Object) []string {
	status := object.(*v1beta1.ScheduledMachine).Status
	var names []string
	if status.NodeRef != nil {
		names = append(names, status.NodeRef.Name)
	}
	if status.LastHost != nil {
		names = append(names, status.LastHost.NodeName)
	}
	if status.Reclaim != nil {
		names = append(names, status.Reclaim.NodeName)
	}
	if status.Termination != nil {
		names = append(names, status.Termination.NodeName)
	}
	return names
}

// MachinesOf returns the ScheduledMachines of a child cluster. From a cache they must not be
// changed.
func MachinesOf(ctx context.Context, scheduled client.Reader, key ClusterKey) ([]*v1beta1.ScheduledMachine, error) {
	machines, err := list(ctx, scheduled, key, client.MatchingFields{fieldClusterName: key.ClusterName()})
	if err != nil || len(machines) > 0 {
		return machines, err
	}
	// A child cluster without ScheduledMachines is cleaned up and disconnected, so an empty answer
	// must not depend on an index.
	return list(ctx, scheduled, key)
}

// SiblingsOf returns the ScheduledMachines that reach the same Cluster with another kubeconfig. From
// a cache they must not be changed.
func SiblingsOf(ctx context.Context, scheduled client.Reader, key ClusterKey) ([]*v1beta1.ScheduledMachine, error) {
	var found v1beta1.ScheduledMachineList
	if err := scheduled.List(ctx, &found, client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing ScheduledMachines in %s: %w", key.Namespace, err)
	}
	var siblings []*v1beta1.ScheduledMachine
	for i := range found.Items {
		if sm := &found.Items[i]; sm.Spec.ClusterName == key.ClusterName() && Key(sm) != key {
			siblings = append(siblings, sm)
		}
	}
	return siblings, nil
}

// OwnersOf returns the ScheduledMachines that a Node may belong to: the one with its name, and
// those whose status refers to it. The reconciler checks the Machine to decide.
func OwnersOf(ctx context.Context, scheduled client.Reader, key ClusterKey, node string) ([]*v1beta1.ScheduledMachine, error) {
	owners, err := list(ctx, scheduled, key, client.MatchingFields{fieldNodeNames: node})
	if err != nil {
		return nil, err
	}
	for _, sm := range owners {
		if sm.Name == node {
			return owners, nil
		}
	}
	named := &v1beta1.ScheduledMachine{}
	err = scheduled.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: node}, named, client.UnsafeDisableDeepCopy)
	if err != nil {
		return owners, client.IgnoreNotFound(err)
	}
	if Key(named) == key {
		owners = append(owners, named)
	}
	return owners, nil
}

func list(ctx context.Context, scheduled client.Reader, key ClusterKey, by ...client.ListOption) ([]*v1beta1.ScheduledMachine, error) {
	var found v1beta1.ScheduledMachineList
	options := append([]client.ListOption{client.InNamespace(key.Namespace), client.UnsafeDisableDeepCopy}, by...)
	if err := scheduled.List(ctx, &found, options...); err != nil {
		return nil, fmt.Errorf("listing ScheduledMachines in %s: %w", key.Namespace, err)
	}
	var machines []*v1beta1.ScheduledMachine
	for i := range found.Items {
		if Key(&found.Items[i]) == key {
			machines = append(machines, &found.Items[i])
		}
	}
	return machines, nil
}
