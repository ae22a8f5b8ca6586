package orphan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/emergency"
	"5spot.finos.org/node-reclaim/controller/status"
)

// waitingDelay is the age at which a request without a removal is reported. It is measured by the
// controller, because the clock of a workstation may be wrong.
const waitingDelay = 10 * time.Second

// reportWaiting counts the requests that wait, and updates the condition ReclaimWaiting of the
// cluster's ScheduledMachines.
func (r *Reconciler) reportWaiting(ctx context.Context, key childcluster.ClusterKey, nodes []*childcluster.Node, seen *sightings) error {
	machines, err := childcluster.MachinesOf(ctx, r.Client, key)
	if err != nil {
		return err
	}
	before, waiting := seen.requested, map[string]string{}
	seen.requested, seen.waiting = map[types.UID]time.Time{}, 0
	for _, node := range nodes {
		o := seen.orphans[node.UID]
		if unmounts := o != nil && o.unmounts; !node.Requested || unmounts {
			continue
		}
		sm := r.reportedOn(ctx, key, node)
		handled := sm != nil && sm.Status.RemovalUnderWay() != nil
		otherConnection := sm != nil && childcluster.Key(sm) != key
		if !requests(node, sm) || handled || otherConnection {
			continue
		}
		seen.requested[node.UID] = cmp.Or(before[node.UID], r.Now())
		if r.Now().Sub(seen.requested[node.UID]) < waitingDelay {
			continue
		}
		seen.waiting++
		if sm != nil {
			waiting[sm.Name] = max(waiting[sm.Name], node.Name) // the same one in any order of Nodes
		}
	}
	for _, sm := range machines {
		err = errors.Join(err, r.storeWaiting(ctx, sm, waiting[sm.Name]))
	}
	return err
}

// reportedOn returns the ScheduledMachine on which the request of a Node is reported, or nil.
func (r *Reconciler) reportedOn(ctx context.Context, key childcluster.ClusterKey, node *childcluster.Node) *v1beta1.ScheduledMachine {
	if owners, _ := childcluster.OwnersOf(ctx, r.Client, key, node.Name); len(owners) == 1 {
		return owners[0]
	}
	return r.presumedOwner(ctx, key, node)
}

// storeWaiting sets the condition, or removes it if node is "".
func (r *Reconciler) storeWaiting(ctx context.Context, cached *v1beta1.ScheduledMachine, node string) error {
	alreadyRemoved := node == "" && meta.FindStatusCondition(cached.Status.Conditions, v1beta1.ConditionReclaimWaiting) == nil
	if cached.Status.RemovalUnderWay() != nil || alreadyRemoved {
		return nil
	}
	sm := cached.DeepCopy()
	if node == "" {
		meta.RemoveStatusCondition(&sm.Status.Conditions, v1beta1.ConditionReclaimWaiting)
	} else if !meta.SetStatusCondition(&sm.Status.Conditions, r.waitingCondition(sm, node)) {
		return nil
	}
	if err := status.Patch(ctx, r.Client, sm, &cached.Status); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("storing the condition %s of ScheduledMachine %s: %w", v1beta1.ConditionReclaimWaiting, sm.Name, err)
	}
	return nil
}

func (r *Reconciler) waitingCondition(sm *v1beta1.ScheduledMachine, node string) metav1.Condition {
	cause := cmp.Or(emergency.OwnershipFault(sm), "the controller's log has the cause")
	if r.Suspended {
		cause = "remove the controller's flag --suspend-eject or its variable FIVESPOT_SUSPEND_EJECT"
	}
	return metav1.Condition{
		Type: v1beta1.ConditionReclaimWaiting, Status: metav1.ConditionTrue, Reason: v1beta1.ReasonReclaimWaiting, ObservedGeneration: sm.Generation,
		Message: fmt.Sprintf("Node %s requested its removal more than %s ago, and its owner still waits: %s", reclaim.CleanReason(node), waitingDelay, cause),
	}
}
