package emergency

import (
	"cmp"
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// refusal is why a request is not handled: the reason of the event and of the condition Reclaimed.
type refusal string

const (
	// ignored: spec.killIfCommands was empty. The request is cleared when the list is set, and the
	// agent repeats it if the program still runs. Otherwise setting killIfCommands would act on a
	// stale request.
	ignored refusal = "ReclaimIgnored"
	// suspended: the controller runs with --suspend-eject. The request is handled when the flag is
	// removed.
	suspended refusal = "ReclaimSuspended"
	// unowned: the Machine does not belong to this ScheduledMachine, or another Machine claims the
	// Node. The request is handled when that is resolved.
	unowned refusal = "ReclaimNotOwned"
)

func (f refusal) outcome() metrics.Outcome {
	if f == suspended {
		return metrics.Suspended
	}
	return metrics.Ignored
}

func (f refusal) cause(sm *v1beta1.ScheduledMachine) string {
	switch f {
	case ignored:
		return "spec.killIfCommands is empty, so nothing was removed"
	case unowned:
		return "nothing was removed. " + OwnershipFault(sm)
	}
	return "removals are suspended (--suspend-eject), so nothing was removed yet"
}

// OwnershipFault returns the message of package scheduledmachine about a Machine or Node that may
// not belong to the ScheduledMachine.
func OwnershipFault(sm *v1beta1.ScheduledMachine) string {
	if mismatch := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionNodeIdentityMismatch); mismatch != nil {
		return mismatch.Message
	}
	ready := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionReady)
	if ready == nil {
		return ""
	}
	if ready.Reason == v1beta1.ReasonNameTaken || ready.Reason == v1beta1.ReasonOtherName {
		return ready.Message
	}
	return ""
}

// refuse reports once for each request that it is not handled. The condition is kept as long as the
// request exists.
func (r *Reconciler) refuse(ctx context.Context, s *scope, f finding, why refusal) error {
	if refusedFor(s.sm, why) {
		return nil
	}
	note := fmt.Sprintf("Node %s requested its removal (%s), but %s", f.node.Name, cmp.Or(f.request.Reason, "no reason given"), why.cause(s.sm))
	if _, err := r.warn(ctx, s.sm, idOf(s.sm, f)+"."+string(why.outcome()), string(why), note); err != nil {
		return err
	}
	meta.SetStatusCondition(&s.sm.Status.Conditions, metav1.Condition{
		Type: v1beta1.ConditionReclaimed, Status: metav1.ConditionFalse, Reason: string(why), Message: note, ObservedGeneration: s.sm.Generation,
	})
	err := r.updateCondition(ctx, s)
	if err == nil {
		r.Metrics.Request(why.outcome())
	}
	return err
}

func refusedFor(sm *v1beta1.ScheduledMachine, why refusal) bool {
	condition := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionReclaimed)
	return condition != nil && condition.Reason == string(why)
}

// clearRefusal removes the condition when the request no longer exists, so that the next one is
// reported again.
func (r *Reconciler) clearRefusal(ctx context.Context, s *scope) error {
	if !refusedFor(s.sm, ignored) && !refusedFor(s.sm, suspended) && !refusedFor(s.sm, unowned) {
		return nil
	}
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionReclaimed)
	return r.updateCondition(ctx, s)
}

// updateCondition updates the status and ignores a conflict, because the newer object triggers
// another reconcile.
func (r *Reconciler) updateCondition(ctx context.Context, s *scope) error {
	err := r.updateStatus(ctx, s, &s.sm.Status)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// answered reports whether a request belongs to an earlier removal that is complete and released.
// This happens if the child cluster was unreachable during the removal, so that the Node and its
// annotations still exist. On that Node, a request without a valid time also counts as answered.
func answered(last *v1beta1.ReclaimStatus, node types.UID, request reclaim.Request, now time.Time) bool {
	if last == nil || last.ReleasedAt == nil || last.NodeUID != node {
		return false
	}
	return request.At.Before(last.ReleasedAt.Time) || request.At.Equal(now)
}

// clearAnnotations removes the request from a Node.
func clearAnnotations(ctx context.Context, child *childcluster.Connection, node *childcluster.Node) error {
	err := child.PatchNode(ctx, node.Name, node.UID, childcluster.NodePatch{
		Annotations: map[string]any{reclaim.AnnotationRequested: nil, reclaim.AnnotationReason: nil, reclaim.AnnotationRequestedAt: nil},
	})
	if ignoreGone(err) != nil {
		return fmt.Errorf("clearing the request on Node %s: %w", node.Name, err)
	}
	return nil
}
