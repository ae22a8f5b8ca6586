package status

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// The rules of NeedsPerson. Each returns nil if it does not apply.

func (m machine) waitingOwner() *Problem {
	if !m.is(v1beta1.ConditionReclaimWaiting) {
		return nil
	}
	return problem(v1beta1.ReasonReclaimWaiting, "its owner waits for the reclaim", m.condition(v1beta1.ConditionReclaimWaiting))
}

func (m machine) fault() *Problem {
	ready, isFault := m.condition(v1beta1.ConditionReady), ReadyFault(m.status) != nil
	ready.Message = cmp.Or(ready.Message, m.status.Message)
	switch {
	case isFault && ready.Reason == v1beta1.ReasonAPIError:
		return problem(ready.Reason, ready.Message, ready)
	case m.status.Phase == v1beta1.PhaseError:
		return problem(ready.Reason, "phase Error: "+ready.Reason, ready)
	case isFault:
		return takesNoPods(ready)
	}
	return nil
}

// outdated finds a machine that is only Ready because its status is old. The times of a shared
// schedule are those of its provider, and may be overdue.
func (m machine) outdated() *Problem {
	missed := func(at *metav1.Time) bool { return at != nil && m.now.Sub(at.Time) > statusTimeout }
	var change string
	switch {
	case m.condition(v1beta1.ConditionSpotScheduleResolved).Status != "", m.status.SpotSchedule != nil:
		return nil
	case m.status.Phase == v1beta1.PhaseInactive && missed(m.status.NextActivation):
		change = "opened"
	case m.status.Phase == v1beta1.PhaseActive && missed(m.status.NextCleanup):
		change = "closed"
	default:
		return nil
	}
	return &Problem{
		Reason: StatusOutdated, Summary: "its schedule has " + change + ", and the controller has not updated its status",
		Message: "The schedule has " + change + ", and the status was not updated. Read the controller's log",
	}
}

func (m machine) lostCluster() *Problem {
	reachable := m.condition(v1beta1.ConditionChildClusterReachable)
	if reachable.Status != metav1.ConditionFalse || !m.lasts(reachable, connectTimeout) {
		return nil
	}
	return problem(v1beta1.ReasonNotConnected, "the controller cannot reach the child cluster", reachable)
}

func (m machine) unarmed() *Problem {
	if !Unarmed(m.status, m.now) {
		return nil
	}
	return m.agentProblem(v1beta1.ReasonAgentNotArmed)
}

// sharedOutage exempts hosts that do not answer, because people go home at the same time.
func (m machine) sharedOutage() *Problem {
	if !m.is(v1beta1.ConditionSharedOutage) || !m.is(v1beta1.ConditionAwaitingNode) {
		return nil
	}
	outage := m.condition(v1beta1.ConditionSharedOutage)
	if !m.lasts(m.condition(v1beta1.ConditionAwaitingNode), ArmingDelay) {
		return nil // its host has just booted, or its agent is being updated
	}
	return problem(outage.Type, "affected by a shared outage: "+outage.Reason, outage)
}

// stuck applies the deadline to the condition AwaitingProgress, which repeats AgentReady or Ready.
func (m machine) stuck() *Problem {
	wait, agent := m.condition(v1beta1.ConditionAwaitingProgress), m.condition(v1beta1.ConditionAgentReady)
	switch {
	case agent.Status == metav1.ConditionFalse && agent.Reason == wait.Reason && wait.Reason != v1beta1.ReasonNoNode:
		if m.lasts(wait, ArmingDelay) && m.lasts(m.condition(v1beta1.ConditionMachineReady), ArmingDelay) {
			return m.agentProblem(wait.Reason)
		}
	case wait.Status != metav1.ConditionTrue, m.is(v1beta1.ConditionReady):
	case wait.Reason == v1beta1.ReasonAddressInUse: // a handover between two machines is not recorded
		return problem(wait.Reason, "another machine uses the host", wait)
	case m.lasts(wait, ProgressTimeout) && !m.isBeingRepaired():
		return m.describeWait(wait)
	}
	return nil
}

// isBeingRepaired reports whether the wait belongs to a replacement, which has its own alert.
func (m machine) isBeingRepaired() bool {
	return Broken(m.status) && !m.is(v1beta1.ConditionShuttingDown)
}

func (m machine) describeWait(wait metav1.Condition) *Problem {
	switch unfit := m.condition(v1beta1.ConditionHostUnfit); {
	case wait.Reason == v1beta1.ReasonHostUnfit: // only the date, so that a report groups the hosts of one evening
		since := cmp.Or(unfit, wait).LastTransitionTime.UTC().Format(time.DateOnly)
		return problem(wait.Reason, "does not join: Unfit since "+since+": "+cmp.Or(unfit, wait).Message, wait)
	case m.is(v1beta1.ConditionShuttingDown):
		return isNotRemoved(wait)
	case wait.Reason == v1beta1.ReasonHostAway:
		return problem(wait.Reason, "does not join: its Machine waits for the host at its previous address", wait)
	case wait.Reason == v1beta1.ReasonWaitingForInfrastructure:
		return problem(wait.Reason, "does not join: "+wait.Message, wait) // this reason has many causes
	}
	return takesNoPods(wait)
}

// stuckEmergency finds an emergency removal that does not end. The condition ShuttingDown is set again
// after a pause or a wait for the host, which restarts the deadline.
func (m machine) stuckEmergency() *Problem {
	removal, shutdown := m.status.RemovalUnderWay(), m.condition(v1beta1.ConditionShuttingDown)
	switch {
	case removal == nil, shutdown.Reason == v1beta1.ReasonPaused:
		return nil
	case m.is(v1beta1.ConditionHostAway):
		if wait := m.condition(v1beta1.ConditionAwaitingProgress); wait.Reason == v1beta1.ReasonHostAway && m.lasts(wait, ProgressTimeout) {
			return isNotRemoved(wait)
		}
		return nil
	case m.now.Sub(removal.ObservedAt.Time) < ProgressTimeout, !m.lasts(shutdown, ProgressTimeout):
		return nil
	case shutdown.Reason != "":
		return isNotRemoved(shutdown)
	}
	return isNotRemoved(metav1.Condition{
		Reason: v1beta1.ReasonMachineDeleting, Message: "The Machine still exists after its emergency removal. See: kubectl -n NAMESPACE describe machine NAME",
	})
}

func (m machine) replaced() *Problem {
	if !Broken(m.status) {
		return nil
	}
	replacement := m.condition(v1beta1.ConditionReplacement)
	found := problem(v1beta1.ReasonMachineReplaced, "being replaced, because it had no Ready Node", replacement)
	switch cmp.Or(m.status.Replacement, &v1beta1.ReplacementStatus{}).Reason {
	case v1beta1.ReasonAgentNotArmed:
		found.Summary, found.OfAgent = "being replaced, because it had no armed agent", true
	case v1beta1.ReasonAddressInUse:
		if !m.lasts(replacement, ProgressTimeout) {
			return nil // the Machine was not broken
		}
		found.Summary = "being replaced, because its host has moved"
	}
	return found
}

func (m machine) notClean() *Problem {
	unclean := m.condition(v1beta1.ConditionHostNotClean)
	if unclean.Reason != v1beta1.ReasonKubeletRuns || !m.lasts(unclean, ProgressTimeout) {
		return nil
	}
	return problem(v1beta1.ReasonHostNotClean, "has left its cluster, and k0s still runs on its host", unclean)
}

func (m machine) unresolved() *Problem {
	resolved := m.condition(v1beta1.ConditionSpotScheduleResolved)
	if resolved.Status != metav1.ConditionFalse || !m.lasts(resolved, providerTimeout) {
		return nil
	}
	return problem(ScheduleUnresolved, "the shared schedule cannot be resolved", resolved)
}

func (m machine) agentProblem(reason string) *Problem {
	agent := m.condition(v1beta1.ConditionAgentReady)
	return &Problem{Reason: reason, Summary: "not armed: " + cmp.Or(agent.Reason, reason), Message: agent.Message, OfAgent: true}
}

func takesNoPods(c metav1.Condition) *Problem {
	return problem(c.Reason, "takes no pods: "+c.Reason, c)
}

func isNotRemoved(c metav1.Condition) *Problem {
	return problem(c.Reason, "its removal is stuck: "+c.Reason, c)
}

func problem(reason, summary string, from metav1.Condition) *Problem {
	return &Problem{Reason: reason, Summary: summary, Message: from.Message}
}
