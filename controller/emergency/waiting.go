package emergency

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/status"
)

// waitingDelay is the age at which a request without a removal is reported. It is measured by the
// controller, because the clock of a workstation may be wrong.
const waitingDelay = 10 * time.Second

// reportWaiting counts the requests that wait, and updates the condition ReclaimWaiting of the
// cluster's ScheduledMachines.
func (w *sweeper) reportWaiting(ctx context.Context, key childcluster.ClusterKey, nodes []corev1.Node, seen *sightings) error {
	machines, err := childcluster.MachinesOf(ctx, w.Client, key)
	if err != nil {
		return err
	}
	before, waiting := seen.requested, map[string]string{}
	seen.requested, seen.waiting = map[types.UID]time.Time{}, 0
	for i := range nodes {
		node := &nodes[i]
		if !requests(node, nil) || seen.unclaimed[node.UID].isUnmounting() {
			continue
		}
		sm := w.ownerOf(ctx, key, node)
		if !requests(node, sm) || sm != nil && (sm.Status.RemovalUnderWay() != nil || childcluster.Key(sm) != key) {
			continue
		}
		seen.requested[node.UID] = cmp.Or(before[node.UID], w.Now())
		if w.Now().Sub(seen.requested[node.UID]) < waitingDelay {
			continue
		}
		seen.waiting++
		if sm != nil {
			waiting[sm.Name] = max(waiting[sm.Name], node.Name) // the same one in any order of Nodes
		}
	}
	for _, sm := range machines {
		err = errors.Join(err, w.storeWaiting(ctx, sm, waiting[sm.Name]))
	}
	return err
}

// ownerOf returns the ScheduledMachine on which the request of a Node is reported, or nil.
func (w *sweeper) ownerOf(ctx context.Context, key childcluster.ClusterKey, node *corev1.Node) *v1alpha1.ScheduledMachine {
	if owners, _ := childcluster.OwnersOf(ctx, w.Client, key, node.Name); len(owners) == 1 {
		return owners[0]
	}
	return w.presumedOwner(ctx, key, node)
}

// storeWaiting sets the condition, or removes it if node is "".
func (w *sweeper) storeWaiting(ctx context.Context, cached *v1alpha1.ScheduledMachine, node string) error {
	if cached.Status.RemovalUnderWay() != nil || node == "" && meta.FindStatusCondition(cached.Status.Conditions, v1alpha1.ConditionReclaimWaiting) == nil {
		return nil
	}
	sm := cached.DeepCopy()
	if node == "" {
		meta.RemoveStatusCondition(&sm.Status.Conditions, v1alpha1.ConditionReclaimWaiting)
	} else if !meta.SetStatusCondition(&sm.Status.Conditions, w.waitingCondition(sm, node)) {
		return nil
	}
	if err := status.Patch(ctx, w.Client, sm, &cached.Status); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("storing the condition %s of ScheduledMachine %s: %w", v1alpha1.ConditionReclaimWaiting, sm.Name, err)
	}
	return nil
}

func (w *sweeper) waitingCondition(sm *v1alpha1.ScheduledMachine, node string) metav1.Condition {
	cause := cmp.Or(ownershipFault(sm), "the controller's log has the cause")
	if w.Suspended {
		cause = "remove the controller's flag --suspend-eject"
	}
	return metav1.Condition{
		Type: v1alpha1.ConditionReclaimWaiting, Status: metav1.ConditionTrue, Reason: v1alpha1.ReasonReclaimWaiting, ObservedGeneration: sm.Generation,
		Message: fmt.Sprintf("Node %s requested its removal more than %s ago, and its owner still waits: %s", reclaim.CleanReason(node), waitingDelay, cause),
	}
}
