package scheduledmachine

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// planTaints compares the Node's taints with the spec, for applyTaints and the conditions.
func planTaints(_ context.Context, s *scope) (wait, error) {
	status := &s.sm.Status
	if s.machine == nil || s.nodeGone || s.nodeReplaced() {
		status.AppliedNodeTaints = nil // they were deleted with the Node
	}
	if s.node != nil {
		s.taints = decideTaints(s.node.Spec.Taints, s.sm.Spec.NodeTaints, status.AppliedNodeTaints)
	}
	return wait{}, nil
}

// applyTaints applies spec.nodeTaints to the Node. New taints are first recorded in the status; the
// watch event of that update triggers the reconcile that applies them. An error sets the condition
// NodeTainted and blocks no other step.
func (r *Reconciler) applyTaints(ctx context.Context, s *scope) (wait, error) {
	switch status := &s.sm.Status; {
	case s.node == nil:
	case len(s.taints.Unclaimed) > 0:
		status.AppliedNodeTaints = append(slices.Clone(status.AppliedNodeTaints), s.taints.Unclaimed...)
	case s.taints.Change:
		s.taintErr = r.writeTaints(ctx, s)
	default:
		status.AppliedNodeTaints = s.taints.Claims
	}
	return wait{}, nil
}

// nodeReplaced reports whether another Node with the same name has registered.
func (s *scope) nodeReplaced() bool {
	was, is := s.before.Status.NodeRef, s.sm.Status.NodeRef
	return was != nil && is != nil && was.UID != "" && was.UID != is.UID
}

// writeTaints applies the taints. It decides again on objects from the API servers. With a stale
// status, it could apply a taint that the controller does not own and so never removes.
func (r *Reconciler) writeTaints(ctx context.Context, s *scope) error {
	live := &v1alpha1.ScheduledMachine{}
	if err := r.Live.Get(ctx, key(s.sm), live); err != nil || live.ResourceVersion != s.before.ResourceVersion {
		return client.IgnoreNotFound(err) // the watch event triggers the next reconcile
	}
	err := s.child.Do(ctx, func(ctx context.Context) error { return s.writeTaints(ctx, s.child.Client) })
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("applying taints to Node %s: %w", s.node.Name, err)
	}
	return nil
}

func (s *scope) writeTaints(ctx context.Context, c client.Client) error {
	node := &corev1.Node{}
	if err := c.Get(ctx, client.ObjectKeyFromObject(s.node), node); err != nil {
		return err
	}
	plan := decideTaints(node.Spec.Taints, s.sm.Spec.NodeTaints, s.sm.Status.AppliedNodeTaints)
	if node.UID != s.node.UID || len(plan.Unclaimed) > 0 {
		return nil // the watch event triggers the next reconcile
	}
	if plan.Change {
		patch, err := taintPatch(node, plan.Taints)
		if err != nil {
			return err
		}
		if err := c.Patch(ctx, node, client.RawPatch(types.MergePatchType, patch)); err != nil {
			return err
		}
	}
	s.taints = taintPlan{Taints: plan.Taints, Claims: plan.Claims, Conflicts: plan.Conflicts}
	s.sm.Status.AppliedNodeTaints = plan.Claims
	return nil
}

// taintPatch returns a patch that replaces the Node's taints. It fails with a conflict if the Node
// has changed, for example by the node lifecycle controller.
func taintPatch(node *corev1.Node, taints []corev1.Taint) ([]byte, error) {
	return json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": node.UID, "resourceVersion": node.ResourceVersion},
		"spec":     map[string]any{"taints": taints},
	})
}
