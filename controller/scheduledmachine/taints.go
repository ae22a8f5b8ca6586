package scheduledmachine

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// planTaints compares the Node's taints with the spec, for applyTaints and the conditions.
func planTaints(ctx context.Context, s *scope) (wait, error) {
	status := &s.sm.Status
	if s.machine == nil || s.nodeGone || s.nodeReplaced() {
		status.AppliedNodeTaints = nil // they were deleted with the Node
	}
	if s.node != nil && s.nodeIsNew() {
		s.claimRegisteredTaints()
	}
	if s.node == nil || len(s.sm.Spec.NodeTaints)+len(status.AppliedNodeTaints) == 0 {
		return wait{}, nil
	}
	var taints []corev1.Taint
	if taints, s.taintErr = s.child.Taints(ctx, s.node); s.taintErr == nil {
		s.taints = decideTaints(taints, s.sm.Spec.NodeTaints, status.AppliedNodeTaints)
	}
	return wait{}, nil
}

// applyTaints applies spec.nodeTaints to the Node. New taints are first recorded in the status; the
// watch event of that update triggers the reconcile that applies them. An error sets the condition
// NodeTainted and blocks no other step.
func (r *Reconciler) applyTaints(ctx context.Context, s *scope) (wait, error) {
	switch status := &s.sm.Status; {
	case s.node == nil, s.taintErr != nil:
	case len(s.taints.Unclaimed) > 0:
		status.AppliedNodeTaints = append(slices.Clone(status.AppliedNodeTaints), s.taints.Unclaimed...)
	case s.taints.Change:
		s.taintErr = r.writeTaints(ctx, s)
	default:
		status.AppliedNodeTaints = s.taints.Claims
	}
	return wait{}, nil
}

// claimRegisteredTaints records the taints that the Node has registered with. Otherwise they would
// count as those of an administrator, and stay when they are removed from the spec.
func (s *scope) claimRegisteredTaints() {
	status := &s.sm.Status
	for _, taint := range k0smotron.RegisteredTaints(s.machine) {
		if find(status.AppliedNodeTaints, slotOf(taint)) < 0 {
			status.AppliedNodeTaints = append(slices.Clone(status.AppliedNodeTaints), taint)
		}
	}
}

// nodeIsNew reports whether the stored status does not name the Node yet.
func (s *scope) nodeIsNew() bool { return s.before.Status.NodeRef == nil || s.nodeReplaced() }

// nodeReplaced reports whether another Node with the same name has registered.
func (s *scope) nodeReplaced() bool {
	was, is := s.before.Status.NodeRef, s.sm.Status.NodeRef
	return was != nil && is != nil && was.UID != "" && was.UID != is.UID
}

// writeTaints applies the taints. It decides again on objects from the API servers. With a stale
// status, it could apply a taint that the controller does not own and so never removes.
func (r *Reconciler) writeTaints(ctx context.Context, s *scope) error {
	live := &v1beta1.ScheduledMachine{}
	if err := r.Live.Get(ctx, key(s.sm), live); err != nil || live.ResourceVersion != s.before.ResourceVersion {
		return client.IgnoreNotFound(err) // the watch event triggers the next reconcile
	}
	var plan taintPlan
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return childcluster.UpdateNode(ctx, s.child.Client, s.node.Name, s.node.UID, func(live *corev1.Node) error {
			if plan = decideTaints(live.Spec.Taints, s.sm.Spec.NodeTaints, s.sm.Status.AppliedNodeTaints); len(plan.Unclaimed) == 0 {
				live.Spec.Taints = plan.Taints
			}
			return nil
		})
	})
	if err == nil && len(plan.Unclaimed) == 0 { // otherwise the Node's watch event triggers the next reconcile
		plan.Change = false
		s.taints, s.sm.Status.AppliedNodeTaints = plan, plan.Claims
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("applying taints to Node %s: %w", s.node.Name, err)
	}
	return nil
}
