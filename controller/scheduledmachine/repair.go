package scheduledmachine

import (
	"cmp"
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/controller/status"
)

// The steps that report and apply the decision of package repair, except for a replacement.

func (r *Reconciler) readDecision(_ context.Context, s *scope) (wait, error) {
	s.decision, s.decided = r.Fleets.Decision(s.sm)
	return wait{}, nil
}

// deleteUnprotectedPods deletes the pods of a Ready Node that has lacked its agent for too long. Pods
// that tolerate the taint may come back, so it repeats that. An error blocks no other step.
func deleteUnprotectedPods(ctx context.Context, s *scope) (wait, error) {
	if !s.decision.DeletePods || s.machine == nil || s.child == nil {
		return wait{}, nil
	}
	node, _ := s.child.Node(ctx, cmp.Or(s.identity.Mapped, s.identity.Expected)) // a synced cache does not fail
	if !agentconfig.Unarmed(s.sm, node) || !node.Ready {
		return wait{}, nil
	}
	if err := drain.DeleteUnprotectedPods(ctx, s.child, node); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Deleting the pods of a Node without an agent failed")
		return wait{until: s.after(faultRetryInterval)}, nil
	}
	return wait{until: s.after(healthCheckInterval)}, nil
}

// reportHealth sets the conditions AwaitingNode and SharedOutage. They are the timers of package
// repair, so a restart of the controller resets none.
func reportHealth(_ context.Context, s *scope) (wait, error) {
	if !s.works() {
		setSharedOutage(s)
	}
	switch {
	case errors.Is(s.childErr, childcluster.ErrConnecting):
		s.keep(v1beta1.ConditionAwaitingNode)
	case s.lacks != "":
		if s.lacks != s.condition(v1beta1.ConditionAwaitingNode).reason {
			meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionAwaitingNode) // the timer begins again
		}
		s.confirm(v1beta1.ConditionAwaitingNode, s.lacks, awaitingMessage(s))
	}
	return wait{}, nil
}

func setSharedOutage(s *scope) {
	const kind = v1beta1.ConditionSharedOutage
	switch {
	case !s.decided:
		s.keep(kind)
	case s.decision.Cause == repair.AgentRollout:
		s.confirm(kind, v1beta1.ReasonAgentRollout, "The Node has no armed agent while the agent's DaemonSet is being updated. "+
			"It is not replaced, so that a broken release stops at maxUnavailable. "+
			"To roll back, run in the child cluster: kubectl -n 5spot-system rollout undo daemonset 5spot-reclaim-agent")
	case s.decision.Cause == repair.MostNodesDown:
		s.confirm(kind, v1beta1.ReasonMostNodesDown, "Most lent Nodes of the cluster are not Ready or have no armed agent, "+
			"so their machines are replaced one at a time. Check the network, the child cluster's API server, and the registry of the agent's image")
	case s.decision.Cause == repair.Recovering:
		s.set(kind, no(v1beta1.ReasonRecovering, "The outage is over. The machine gets ten minutes to recover"))
		s.keep(kind)
	}
}

// describeLack returns what is missing for a reason of AwaitingNode, and for how long it may be.
func describeLack(reason string) (missing string, timeout time.Duration) {
	if reason == v1beta1.ReasonAgentNotArmed {
		return "armed agent", repair.AgentTimeout
	}
	return "Ready Node", repair.NodeTimeout
}

func awaitingMessage(s *scope) string {
	missing, timeout := describeLack(s.lacks)
	message := "The machine has no " + missing + ", so it takes no new pods"
	if s.decision.DeletePods {
		message += ", and its pods were deleted"
	}
	switch {
	case s.decision.Cause == repair.Installing:
		return message + ". It stays for up to an hour, because the agent's image is being pulled"
	case s.decision.Cause != "":
		return message + ". It stays, because of the condition " + v1beta1.ConditionSharedOutage
	}
	return message + ", and is replaced at " + clock(s.since(v1beta1.ConditionAwaitingNode).Add(timeout)) + " if that lasts"
}

// awaitAgent reports an agent that is overdue in the message of the phase Active.
func awaitAgent(_ context.Context, s *scope) (wait, error) {
	if s.lacks != v1beta1.ReasonAgentNotArmed {
		return wait{}, nil
	}
	if overdue := s.since(v1beta1.ConditionAwaitingNode).Add(status.ArmingDelay); !s.reached(overdue) {
		return wait{until: overdue}, nil
	}
	return wait{message: awaitingMessage(s) + ". " + s.condition(v1beta1.ConditionAgentReady).message}, nil
}
