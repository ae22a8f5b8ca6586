package scheduledmachine

import (
	"cmp"
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/status"
)

// ready returns the condition Ready. Whatever the state is, a machine that is due is only Ready if
// its Node takes pods.
func (s *scope) ready(current row, message string) verdict {
	isOut := current.phase == v1beta1.PhaseInactive || current.phase == v1beta1.PhaseDisabled || current.phase == v1beta1.PhaseTerminated
	switch {
	case isOut && !s.facts().due():
		return yes(current.reason, cmp.Or(message, s.scheduled().message))
	case current.reason != "":
		return no(current.reason, message)
	}
	for _, v := range []verdict{s.machineReady(), s.takesPods(message), s.nodeTainted()} {
		if v.status != metav1.ConditionTrue {
			return v
		}
	}
	return yes(v1beta1.ReasonNodeReady, "")
}

// takesPods returns whether the scheduler places pods on the Node, provided that it is Ready.
func (s *scope) takesPods(message string) verdict {
	if s.node == nil {
		return no(v1beta1.ReasonNoNode, "There is no Node")
	}
	if obstacle := s.node.Obstacle(); obstacle != "" {
		return no(obstacle, "The Node takes no new pods, because "+describeObstacle(s.node.Name, obstacle))
	}
	if s.reached(s.agentOverdueAt()) {
		return no(v1beta1.ReasonAgentNotArmed, cmp.Or(message, "The Node has no armed agent. The condition AgentReady has the cause"))
	}
	return yes(v1beta1.ReasonNodeReady, "")
}

func describeObstacle(node, reason string) string {
	switch reason {
	case v1beta1.ReasonDiskPressure:
		return "its host is short of disk space or inodes. On the host, see: df -h; df -i"
	case v1beta1.ReasonMemoryPressure:
		return "its host is short of memory. On the host, see: free -h"
	case v1beta1.ReasonPIDPressure:
		return "its host is short of process IDs. On the host, see: systemd-cgtop -t"
	case v1beta1.ReasonNodeCordoned:
		return "it is cordoned. Run `kubectl uncordon " + node + "` in the child cluster"
	}
	return "it has the condition " + reason + ". See `kubectl describe node " + node + "` in the child cluster"
}

// agentOverdueAt returns from when a Node without an armed agent is not Ready, or the zero time. Each
// Node begins without one.
func (s *scope) agentOverdueAt() time.Time {
	if tainted := s.node != nil && s.node.NotArmed; !tainted && !agentconfig.Unarmed(s.sm, s.node) {
		return time.Time{}
	}
	return agentconfig.UnarmedSince(s.sm, s.node).Add(status.ArmingDelay)
}

// watchAgent requeues the machine for the time at which its agent is overdue.
func watchAgent(_ context.Context, s *scope) (wait, error) {
	return wait{until: s.agentOverdueAt()}, nil
}

// withdrawReady follows an API error, after which the conditions are kept. That must not leave a
// machine Ready that was out of its cluster and has become due.
func (s *scope) withdrawReady() {
	ready := s.condition(v1beta1.ConditionReady)
	wasOut := ready.status == metav1.ConditionTrue && ready.reason != v1beta1.ReasonNodeReady
	isNew := ready == verdict{}
	if apierrors.IsConflict(s.fault) {
		return // the reconcile is repeated at once
	}
	if outdated := wasOut || isNew; !outdated || !s.facts().due() {
		return
	}
	s.sm.Status.Phase, s.sm.Status.Message = v1beta1.PhasePending, short("Retrying: "+failure.Describe(s.fault))
	s.set(v1beta1.ConditionScheduled, s.scheduled())
	s.set(v1beta1.ConditionReady, no(v1beta1.ReasonPending, s.sm.Status.Message))
}
