package scheduledmachine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// verdict is the status, reason and message of a condition.
type verdict struct {
	status          metav1.ConditionStatus
	reason, message string
}

func yes(reason, message string) verdict { return verdict{metav1.ConditionTrue, reason, message} }
func no(reason, message string) verdict  { return verdict{metav1.ConditionFalse, reason, message} }
func unknown(reason, message string) verdict {
	return verdict{metav1.ConditionUnknown, reason, message}
}

func (s *scope) set(kind string, v verdict) {
	meta.SetStatusCondition(&s.sm.Status.Conditions, metav1.Condition{
		Type: kind, Status: v.status, Reason: v.reason, Message: short(v.message), ObservedGeneration: s.sm.Generation,
		LastTransitionTime: metav1.NewTime(s.now).Rfc3339Copy(),
	})
}

// setWhileTrue sets a condition that exists only while it is True.
func (s *scope) setWhileTrue(kind string, holds bool, reason, message string) {
	if holds {
		s.set(kind, yes(reason, message))
		return
	}
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, kind)
}

// condition returns the current value of a condition, or the zero verdict if it is not set.
func (s *scope) condition(kind string) verdict {
	c := meta.FindStatusCondition(s.sm.Status.Conditions, kind)
	if c == nil {
		return verdict{}
	}
	return verdict{c.Status, c.Reason, c.Message}
}

// confirm sets a condition that is removed by the first reconcile that does not confirm or keep it.
func (s *scope) confirm(kind, reason, message string) {
	s.set(kind, yes(reason, message))
	s.keep(kind)
}

// keep exempts a condition from removal in this reconcile, and returns it.
func (s *scope) keep(kind string) verdict {
	s.confirmed = append(s.confirmed, kind)
	return s.condition(kind)
}

func (s *scope) isConfirmed(kind string) bool { return slices.Contains(s.confirmed, kind) }

func (s *scope) setConditions(current row, message string) {
	for _, kind := range []string{v1beta1.ConditionAwaitingNode, v1beta1.ConditionSharedOutage, v1beta1.ConditionAddressInUse, v1beta1.ConditionNotBroughtOver} {
		if !s.isConfirmed(kind) {
			meta.RemoveStatusCondition(&s.sm.Status.Conditions, kind)
		}
	}
	shutsDown := slices.Contains([]state{leaving, deleting, rejoining}, s.state())
	s.setWhileTrue(v1beta1.ConditionShuttingDown, shutsDown && s.waiting.reason != "", s.waiting.reason, s.waiting.message)
	s.setHostAway()
	s.setHostUnfit()
	if !s.deleted() { // schedule and taints are no longer evaluated
		s.setSpecConditions()
		s.set(v1beta1.ConditionNodeTainted, s.nodeTainted())
		s.setTaintConflict()
	}
	s.set(v1beta1.ConditionMachineReady, s.machineReady())
	s.setWhileTrue(v1beta1.ConditionStalled, s.fault != nil, s.faultReason(), message)
	s.set(v1beta1.ConditionReady, s.unlessHostNotClean(s.ready(current, message)))
	s.setAwaitingProgress()
}

func (s *scope) setReachable(err error) {
	if err != nil {
		s.set(v1beta1.ConditionChildClusterReachable, no(v1beta1.ReasonNotConnected, reclaim.CleanReason(err.Error())))
		return
	}
	s.set(v1beta1.ConditionChildClusterReachable, yes(v1beta1.ReasonConnected, ""))
}

// machineReady returns the condition MachineReady. The reason is the first step on the way to a
// Ready Node that is not complete; the message is Cluster API's where it has one.
func (s *scope) machineReady() verdict {
	if s.machine == nil {
		return no(v1beta1.ReasonNoMachine, "There is no Machine")
	}
	if s.machine.GetDeletionTimestamp() != nil {
		return no(v1beta1.ReasonMachineDeleting, cmp.Or(s.waiting.message, capi.AwaitingMachine))
	}
	if s.waiting.reason == v1beta1.ReasonHostRefuses {
		return no(s.waiting.reason, s.waiting.message)
	}
	if ready, why := capi.BootstrapReady(s.machine); !ready {
		return no(v1beta1.ReasonWaitingForBootstrap, cmp.Or(why, "Waiting for the bootstrap provider to create the bootstrap data"))
	}
	if ready, why := capi.InfrastructureReady(s.machine); !ready {
		return no(v1beta1.ReasonWaitingForInfrastructure, cmp.Or(explainFailure(s), why, "Waiting for the infrastructure provider to set up the host"))
	}
	switch reachable := s.condition(v1beta1.ConditionChildClusterReachable); {
	case s.identity.Mismatch != "":
		return no(v1beta1.ReasonNodeIdentityMismatch, s.identity.Mismatch)
	case reachable.status == metav1.ConditionFalse:
		return unknown(v1beta1.ReasonNotConnected, reachable.message)
	case s.nodeGone:
		return no(v1beta1.ReasonNodeGone, "The Node had registered, and no longer exists in the child cluster")
	case s.node == nil:
		return no(v1beta1.ReasonWaitingForNode, "Waiting for the Node to join its cluster. If that lasts, on the host: sudo journalctl -u k0sworker")
	case !s.node.Ready:
		return no(v1beta1.ReasonNodeNotReady, notReadyMessage(s))
	}
	return yes(v1beta1.ReasonNodeReady, "")
}

// explainFailure returns the likely cause of a join that has failed although the host answers, or "".
func explainFailure(s *scope) string {
	if failure := s.joinFailure(); failure != "" && s.host.Answers {
		if fault := s.templateFault(); fault != nil {
			return fault.Error() // the edit that was meant to repair the join cannot take effect
		}
		return k0smotron.ExplainFailure(s.sm.Namespace, failure)
	}
	return ""
}

func notReadyMessage(s *scope) string {
	if s.node.Silent && s.lacks != "" {
		return "The host is on, but its kubelet does not report. It cannot reach the child cluster, or has cleaned itself because " +
			"its owner needed it during an outage. The machine is replaced if that lasts. On the host: sudo journalctl -u k0sworker -u 5spot-guard"
	}
	message := "The Node is not Ready; check that the host is on, and run `kubectl describe node " + s.node.Name + "` in the child cluster"
	if s.node.Message != "" {
		message += ". The Node reports: " + reclaim.CleanReason(s.node.Message) // untrusted
	}
	return message
}

func (s *scope) nodeTainted() verdict {
	reachable := s.condition(v1beta1.ConditionChildClusterReachable)
	switch {
	case len(s.sm.Spec.NodeTaints) == 0 && len(s.sm.Status.AppliedNodeTaints) == 0:
		return yes(v1beta1.ReasonNoTaints, "spec.nodeTaints is empty")
	case s.machine == nil, s.node == nil && reachable.status == metav1.ConditionTrue:
		return no(v1beta1.ReasonNoNode, "There is no Node to apply the taints to")
	case s.node == nil:
		return unknown(v1beta1.ReasonNotConnected, reachable.message)
	case s.taintErr != nil:
		return no(v1beta1.ReasonApplyingTaints, childcluster.Explain(s.taintErr).Error())
	case s.taints.Change && s.paused():
		return no(v1beta1.ReasonPaused, s.pausedMessage("its taints are not changed"))
	case s.taints.Change:
		return no(v1beta1.ReasonApplyingTaints, "The taints are applied when the Node is Ready")
	case len(s.taints.Conflicts) > 0:
		return no(v1beta1.ReasonTaintOwnershipConflict, describeConflicts(s.taints.Conflicts))
	}
	return yes(v1beta1.ReasonTaintsApplied, "")
}

// setTaintConflict sets or removes the condition TaintOwnershipConflict. The condition is kept
// while the Node cannot be read.
func (s *scope) setTaintConflict() {
	if s.node == nil && s.machine != nil && !s.nodeGone {
		return
	}
	s.setWhileTrue(v1beta1.ConditionTaintOwnershipConflict, len(s.taints.Conflicts) > 0, v1beta1.ReasonValueDiffers,
		describeConflicts(s.taints.Conflicts)+". It is not overwritten: correct spec.nodeTaints, or remove the taint from the Node")
}

// faultReason returns the reason of a Fault, or "" if there is none.
func (s *scope) faultReason() string {
	if fault, ok := errors.AsType[*Fault](s.fault); ok {
		return fault.Reason
	}
	return ""
}

// since returns when a condition got its status, or the current time if it is not set.
func (s *scope) since(kind string) time.Time {
	if c := meta.FindStatusCondition(s.sm.Status.Conditions, kind); c != nil {
		return c.LastTransitionTime.Time
	}
	return s.now.Truncate(time.Second) // the precision of the API server
}
