package scheduledmachine

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/status"
)

// setAwaitingProgress records a wait that nothing explains, for the deadline of status.NeedsPerson. The
// condition keeps its time when one such wait follows another, so changing causes cannot hide a
// machine.
func (s *scope) setAwaitingProgress() {
	found := cmp.Or(s.agentFault(), s.unexplainedWait())
	if s.showEarlierRefusal() {
		found = no(v1beta1.ReasonHostUnfit, s.condition(v1beta1.ConditionReady).message)
	} else if s.showUnexplainedSilence() {
		found = no(v1beta1.ReasonHostAway, s.condition(v1beta1.ConditionReady).message)
	}
	s.setWhileTrue(v1beta1.ConditionAwaitingProgress, found != verdict{}, found.reason, found.message)
}

// unexplainedWait returns the condition Ready with the most specific reason, or the zero verdict.
func (s *scope) unexplainedWait() verdict {
	ready := s.condition(v1beta1.ConditionReady)
	if ready.status != metav1.ConditionFalse || status.ReadyFault(&s.sm.Status) != nil || s.isExplained(ready.reason) {
		return verdict{}
	}
	if s.waiting.reason == v1beta1.ReasonHostRefuses {
		return no(v1beta1.ReasonHostUnfit, ready.message)
	}
	return no(cmp.Or(s.waiting.reason, ready.reason), ready.message)
}

// isExplained reports whether an owner, a host that is off or an operator's setting explains a reason of
// Ready. A step that knows such an explanation sets wait.explained.
func (s *scope) isExplained(reason string) bool {
	switch reason {
	case v1beta1.ReasonNodeCordoned, v1beta1.ReasonTaintOwnershipConflict:
		return true
	case v1beta1.ReasonHostNotClean, v1beta1.ReasonAgentNotArmed:
		return true // these have their own deadlines
	}
	paused := s.paused() || s.waiting.reason == v1beta1.ReasonPaused
	slowSetUp := reason == v1beta1.ReasonWaitingForInfrastructure && s.maySetUpSlowly()
	return s.waiting.explained || paused || slowSetUp || s.hostMayBeOff()
}

// hostMayBeOff reports whether the host does not answer. Without a probe, a kubelet that has stopped
// reporting is the only sign of that.
func (s *scope) hostMayBeOff() bool {
	if s.condition(v1beta1.ConditionHostAway).status == metav1.ConditionTrue {
		return true
	}
	return s.node != nil && s.node.Silent && s.lacks == "" && s.shouldWork()
}

// agentFault returns the condition AgentReady of a Ready Node whose owner lacks the protection that the
// spec asks for, unless the condition AwaitingNode already reports that.
func (s *scope) agentFault() verdict {
	agent := s.condition(v1beta1.ConditionAgentReady)
	check, _ := s.sm.AgentCheck()
	if agent.status != metav1.ConditionFalse || check == v1beta1.AgentCheckOff || !s.hasReadyNode() || s.lacks != "" {
		return verdict{}
	}
	switch {
	case s.machine.GetDeletionTimestamp() != nil:
		return verdict{}
	case agent.reason == v1beta1.ReasonNoNode, agent.reason == v1beta1.ReasonInstalling && !s.node.NotArmed:
		return verdict{} // the condition lags behind the Node
	}
	return agent
}

// showWaitingOwner puts a reclaim that has not begun into status.message, which kubectl get -o wide
// shows.
func (s *scope) showWaitingOwner() {
	s.sm.Status.Message = cmp.Or(s.condition(v1beta1.ConditionReclaimWaiting).message, s.sm.Status.Message)
}
