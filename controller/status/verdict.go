package status

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// How long a wait may last before its machine needs a person. docs/on-call.md lists the same times.
const (
	// ArmingDelay is the time that the installation of an agent may take without being reported.
	ArmingDelay = 2 * time.Minute
	// ProgressTimeout applies to joins and deletions, which take about a minute. Together with the 15
	// minutes of FiveSpotMachineBlocked, it stays below half an hour.
	ProgressTimeout = 10 * time.Minute
	// connectTimeout covers a restart of the controller or of the child cluster's API server.
	connectTimeout = time.Minute
	// providerTimeout covers a shared schedule that is deleted and created again.
	providerTimeout = 5 * time.Minute
	// statusTimeout is more than the longest interval at which the controller evaluates a schedule.
	statusTimeout = 6 * time.Minute
)

// Reasons of a Problem that no condition has.
const (
	// StatusOutdated means that the schedule has opened or closed, and the status does not show it.
	StatusOutdated = "StatusOutdated"
	// ScheduleUnresolved means that the condition SpotScheduleResolved is False.
	ScheduleUnresolved = "ScheduleUnresolved"
)

// Problem is why a machine needs a person.
type Problem struct {
	// Reason is the label of the metric, and an anchor in docs/on-call.md.
	Reason string
	// Summary is the same for all machines with this cause, so that a report can group them.
	Summary string
	// Message has this machine's cause and the next step.
	Message string
	// OfAgent reports whether the cause is the machine's agent.
	OfAgent bool
}

// NeedsPerson returns why a machine needs a person, or nil if it does not. The metric, and the kubectl
// plugin's check and status, all report this result.
//
// A wait is exempt while an owner, a host that is off or an operator's setting explains it. The
// reconciler records every other wait in the condition AwaitingProgress. The deadlines are applied
// here, so that they also expire while the controller cannot write the status.
func NeedsPerson(status *v1beta1.ScheduledMachineStatus, now time.Time) *Problem {
	m := machine{status, now}
	if status.Phase == v1beta1.PhaseEmergencyRemove {
		return cmp.Or(m.fault(), m.stuckEmergency()) // the other conditions are not updated in this phase
	}
	// A cause comes before its consequences.
	return cmp.Or(m.waitingOwner(), m.fault(), m.outdated(), m.lostCluster(), m.unarmed(), m.sharedOutage(),
		m.stuck(), m.replaced(), m.notClean(), m.unresolved())
}

// ReadyFault returns the condition Ready if its reason is a fault and not a wait, and otherwise nil. It
// lists the waits, so a new reason is reported without a change here.
func ReadyFault(status *v1beta1.ScheduledMachineStatus) *metav1.Condition {
	ready := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionReady)
	if ready == nil || ready.Status == metav1.ConditionTrue {
		return nil
	}
	switch ready.Reason {
	case v1beta1.ReasonPending, v1beta1.ReasonNoMachine, v1beta1.ReasonHostRefuses, v1beta1.ReasonWaitingForBootstrap,
		v1beta1.ReasonWaitingForInfrastructure, v1beta1.ReasonWaitingForNode, v1beta1.ReasonNodeNotReady, v1beta1.ReasonNodeGone,
		v1beta1.ReasonAgentNotArmed, v1beta1.ReasonApplyingTaints, v1beta1.ReasonTaintOwnershipConflict, v1beta1.ReasonNodeCordoned,
		v1beta1.ReasonPaused, v1beta1.ReasonNotConnected, v1beta1.ReasonShuttingDown, v1beta1.ReasonEmergencyRemove,
		v1beta1.ReasonMachineDeleting, v1beta1.ReasonHostNotClean:
		return nil
	}
	return ready
}

// Unarmed reports whether the Node has been without an armed agent for ArmingDelay.
func Unarmed(status *v1beta1.ScheduledMachineStatus, now time.Time) bool {
	m := machine{status, now}
	awaiting := m.condition(v1beta1.ConditionAwaitingNode)
	return awaiting.Reason == v1beta1.ReasonAgentNotArmed && m.lasts(awaiting, ArmingDelay)
}

// Broken reports whether the Machine was replaced, and no later one works yet.
func Broken(status *v1beta1.ScheduledMachineStatus) bool {
	replacement := meta.FindStatusCondition(status.Conditions, v1beta1.ConditionReplacement)
	if replacement == nil {
		return false
	}
	return replacement.Reason != v1beta1.ReasonRetrying || meta.FindStatusCondition(status.Conditions, v1beta1.ConditionAwaitingNode) != nil
}

// machine is a status at a point in time.
type machine struct {
	status *v1beta1.ScheduledMachineStatus
	now    time.Time
}

// condition returns a condition, or the zero value if the machine does not have it.
func (m machine) condition(kind string) metav1.Condition {
	if c := meta.FindStatusCondition(m.status.Conditions, kind); c != nil {
		return *c
	}
	return metav1.Condition{}
}

func (m machine) is(kind string) bool { return meta.IsStatusConditionTrue(m.status.Conditions, kind) }

// lasts reports whether the last transition of a condition is at least limit ago. That is true of a
// missing condition.
func (m machine) lasts(c metav1.Condition, limit time.Duration) bool {
	return m.now.Sub(c.LastTransitionTime.Time) >= limit
}
