package orphan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// removalLimit is the time after which a removal that has not deleted its Node counts as stuck.
const removalLimit = 10 * time.Second

// orphan is a lent Node without a Machine.
type orphan struct {
	node *childcluster.Node
	// owner is the ScheduledMachine whose host has registered the Node, or nil.
	owner *v1beta1.ScheduledMachine
	// requests reports whether the Node has a request that is not ignored.
	requests bool

	// since is when the Node was found, announced when it got UnclaimedAnnotation, and began when its
	// pods were first deleted.
	since, announced, began time.Time
	// unmounts reports whether the Node is only kept for its volumes.
	unmounts bool
}

// isDueSoon reports whether the deletion waits for volumes, or for the end of its owner's removal.
func (o *orphan) isDueSoon() bool {
	ownerLeaves := o.owner != nil && o.owner.Status.RemovalUnderWay() != nil
	return o.unmounts || ownerLeaves
}

// isBeingRemoved reports whether the Node is left to its emergency removal. That deletes Node and
// Machine in parallel, so the Machine can be gone first. Repeating its deletes would load the API
// server and delay other removals.
func (o *orphan) isBeingRemoved(now time.Time) bool {
	if o.owner == nil || now.Sub(o.since) >= removalLimit {
		return false
	}
	removal := o.owner.Status.RemovalUnderWay()
	return removal != nil && removal.NodeUID == o.node.UID
}

// findOrphans returns the lent Nodes without a Machine, with the times that they had before.
func (r *Reconciler) findOrphans(ctx context.Context, key childcluster.ClusterKey, nodes []*childcluster.Node, before map[types.UID]*orphan) (map[types.UID]*orphan, error) {
	machines, err := capi.ListMachines(ctx, r.Client, key.Namespace)
	if err != nil {
		return before, err
	}
	byNode, orphans := capi.ByNode(machines), map[types.UID]*orphan{}
	for _, node := range nodes {
		lentElsewhere := node.LentTo != "" && node.LentTo != key.Namespace+"/"+key.ClusterName()
		if lentElsewhere || r.isClaimed(ctx, node, byNode[node.Name]) {
			continue
		}
		presumed := r.presumedOwner(ctx, key, node)
		// The name is no mark: a Node that was joined by hand may have that of a ScheduledMachine.
		labelled := presumed != nil && node.MachineName != ""
		wasLent := node.LentTo != "" || labelled
		sameConnection := presumed == nil || childcluster.Key(presumed) == key
		marked := wasLent && sameConnection
		if owner := r.ownerOf(ctx, key, node, marked, byNode); marked || owner != nil {
			o := cmp.Or(before[node.UID], &orphan{since: r.Now()})
			o.node, o.owner, o.requests = node, owner, marked && requests(node, presumed)
			orphans[node.UID] = o
		}
	}
	return orphans, nil
}

// isClaimed reports whether a Node is left to its Machines. If no ScheduledMachine manages them,
// package emergency does not handle the agent's request, so this package does.
func (r *Reconciler) isClaimed(ctx context.Context, node *childcluster.Node, machines []unstructured.Unstructured) bool {
	agentRequests := node.Requested && node.AgentLabel == reclaim.LabelAgentEnabled
	return slices.ContainsFunc(machines, func(m unstructured.Unstructured) bool { return !agentRequests || !capi.IsUnmanaged(ctx, r.Client, &m) })
}

// ownerOf returns the ScheduledMachine without a Machine that has the Node's name, or whose last Node
// had its name and machine ID. It returns nil while a restore or a move may still bring the Machine.
func (r *Reconciler) ownerOf(ctx context.Context, key childcluster.ClusterKey, node *childcluster.Node, marked bool, byNode map[string][]unstructured.Unstructured) *v1beta1.ScheduledMachine {
	candidates, _ := childcluster.OwnersOf(ctx, r.Client, key, node.Name) // a synced cache does not fail
	for _, sm := range candidates {
		last := sm.Status.LastHost
		joinedLast := last != nil && *last == v1beta1.HostIdentity{NodeName: node.Name, MachineID: node.MachineID}
		sameHost := sm.Name == node.Name || joinedLast
		restoreOver := marked && r.Now().Sub(sm.CreationTimestamp.Time) >= restoreDelay
		settled := hadMachine(&sm.Status) || restoreOver
		if sameHost && settled && byNode[sm.Name] == nil && !capi.MovedAway(sm) {
			return sm
		}
	}
	return nil
}

// presumedOwner returns the ScheduledMachine that k0smotron's label or the name of a Node refers
// to, or nil. It must not be modified.
func (r *Reconciler) presumedOwner(ctx context.Context, key childcluster.ClusterKey, node *childcluster.Node) *v1beta1.ScheduledMachine {
	sm := &v1beta1.ScheduledMachine{}
	name := types.NamespacedName{Namespace: key.Namespace, Name: cmp.Or(node.MachineName, node.Name)}
	if r.Client.Get(ctx, name, sm, client.UnsafeDisableDeepCopy) != nil || sm.Spec.ClusterName != key.ClusterName() {
		return nil
	}
	return sm
}

// requests reports whether a Node has a request that its ScheduledMachine, if there is one, does
// not ignore.
func requests(node *childcluster.Node, sm *v1beta1.ScheduledMachine) bool {
	ignored := sm != nil && len(sm.Spec.KillIfCommands) == 0
	return node.Requested && !ignored
}

// hadMachine reports whether this controller has created a Machine for the ScheduledMachine. After
// a restore or a move the status is empty, and the Machine may follow later.
func hadMachine(status *v1beta1.ScheduledMachineStatus) bool {
	return status.LastScheduledTime != nil || status.Reclaim != nil || status.Termination != nil
}

// mayStillWrite reports whether a silent host has volumes. Without its Node, they would be attached
// to a second host.
func mayStillWrite(node *childcluster.Node) bool {
	return node.Silent && node.UsesVolumes() && !node.OutOfService
}

// isAbandoned reports whether no Machine claims the Node, and the Cluster exists and is not paused.
// The Machines are read from the API server, because a new one may not be in the cache yet.
func (r *Reconciler) isAbandoned(ctx context.Context, key childcluster.ClusterKey, node *childcluster.Node) (bool, error) {
	cluster := capi.EmptyCluster()
	if err := r.Client.Get(ctx, types.NamespacedName{Namespace: key.Namespace, Name: key.ClusterName()}, cluster); err != nil || capi.Paused(cluster) {
		return false, client.IgnoreNotFound(err)
	}
	machines, err := capi.ListMachines(ctx, r.Live, key.Namespace)
	if err != nil {
		return false, fmt.Errorf("checking which Machines claim Node %s: %w", node.Name, err)
	}
	return capi.ByNode(machines)[node.Name] == nil && !slices.ContainsFunc(machines, func(m unstructured.Unstructured) bool { return mayJoinAs(&m, node) }), nil
}

// mayJoinAs reports whether Cluster API may still map a Machine to a Node with another name.
func mayJoinAs(machine *unstructured.Unstructured, node *childcluster.Node) bool {
	_, mapped := capi.NodeRef(machine)
	anyName := node.MachineName == "" && machine.GetAnnotations()[v1beta1.SystemHostnameAnnotation] == "true"
	fits := node.MachineName == machine.GetName() || anyName
	return !mapped && fits
}
