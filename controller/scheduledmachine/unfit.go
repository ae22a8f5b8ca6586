package scheduledmachine

import (
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
)

// setHostUnfit records a refusal that needs a person. The record outlasts the Machine and the schedule,
// because a host may suspend each night before an alert has fired.
func (s *scope) setHostUnfit() {
	const kind = v1beta1.ConditionHostUnfit
	conditions, known := &s.sm.Status.Conditions, s.knownRefusal()
	accepted := s.machine != nil && isSetUp(s.machine)
	switch reason, _ := k0smotron.JoinRefusal(s.joinFailure()); {
	case s.isOtherHostSetUp(), s.hasMismatch() && !s.takenOut():
		s.set(kind, s.condition(kind)) // only recordMismatch and expireMismatch change it
		return
	case s.takenOut(), accepted, s.addressChanged(known):
		if known != nil {
			s.forgetRefusal()
		}
		known = nil
	case s.refusesAsUnfit():
		if known == nil || known.Reason != string(reason) {
			meta.RemoveStatusCondition(conditions, kind) // another cause has another time
			known = s.newRefusal(reason)
		}
	case known != nil && k0smotron.FailedPast(s.joinFailure(), k0smotron.JoinRefusalReason(known.Reason)):
		known = nil
	}
	if s.sm.Status.Refusal = known; known == nil {
		meta.RemoveStatusCondition(conditions, kind)
		return
	}
	s.set(kind, yes(v1beta1.ReasonHostRefuses, k0smotron.ExplainRefusal(s.sm, k0smotron.JoinRefusalReason(known.Reason))))
}

func (s *scope) forgetRefusal() {
	s.sm.Status.Refusal = nil
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionHostUnfit)
	meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1beta1.ConditionAwaitingProgress) // the next wait gets its own deadline
}

// knownRefusal returns status.refusal, or makes it from a condition that was stored without it.
func (s *scope) knownRefusal() *v1beta1.RefusalStatus {
	if unfit := s.condition(v1beta1.ConditionHostUnfit); s.sm.Status.Refusal == nil && unfit.status == metav1.ConditionTrue {
		return s.newRefusal(status.StoredRefusal(unfit.message))
	}
	return s.sm.Status.Refusal
}

func (s *scope) newRefusal(reason k0smotron.JoinRefusalReason) *v1beta1.RefusalStatus {
	return &v1beta1.RefusalStatus{Reason: string(reason), Address: hostprobe.AddressOf(s.sm), Since: metav1.NewTime(s.since(v1beta1.ConditionHostUnfit))}
}

// addressChanged reports whether the spec has another address than the refusal or the present Machine.
func (s *scope) addressChanged(known *v1beta1.RefusalStatus) bool {
	wanted, tried := hostprobe.AddressOf(s.sm), ""
	if s.machine != nil {
		tried = s.machine.GetAnnotations()[v1beta1.AddressAnnotation]
	}
	refusedElsewhere, triedElsewhere := known != nil && known.Address != wanted, tried != "" && tried != wanted
	return refusedElsewhere || triedElsewhere
}

func (s *scope) refusesAsUnfit() bool {
	return s.waiting.reason == v1beta1.ReasonHostRefuses && !s.waiting.explained
}

// showEarlierRefusal repeats the condition HostUnfit in Ready, which kubectl get shows, and reports
// whether it has done so. Another fault keeps its place in Ready.
func (s *scope) showEarlierRefusal() bool {
	switch {
	case s.sm.Status.Refusal == nil, s.refusesAsUnfit(), status.ReadyFault(&s.sm.Status) != nil:
		return false
	case s.unexplainedWait().status == metav1.ConditionFalse && !s.isRoutineWait():
		return false
	}
	since := s.sm.Status.Refusal.Since.UTC().Format("2006-01-02 15:04 MST")
	unfit := s.condition(v1beta1.ConditionHostUnfit)
	s.set(v1beta1.ConditionReady, no(unfit.reason, "Unfit since "+since+": "+unfit.message))
	// Ready may have been True earlier in this reconcile. A new time would cause a status write.
	if was := meta.FindStatusCondition(s.before.Status.Conditions, v1beta1.ConditionReady); was != nil && was.Status == metav1.ConditionFalse {
		meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionReady).LastTransitionTime = was.LastTransitionTime
	}
	return true
}

// isRoutineWait reports whether the Machine is being created or deleted, and that is not overdue. If
// such a wait changed the reported reason, the alert would resolve and fire again twice a day.
func (s *scope) isRoutineWait() bool {
	switch {
	case s.machine == nil:
		return s.waiting.reason == ""
	case s.machine.GetDeletionTimestamp() != nil:
		return !s.reached(s.machine.GetDeletionTimestamp().Add(status.ProgressTimeout))
	}
	isDeletedNow := s.state() == joining && s.waiting.message != "" // by deleteOutdatedMachine
	return isDeletedNow || s.state() == leaving || s.machineAge() < status.ProgressTimeout || s.hasJustWoken()
}

// hasJustWoken reports whether the host has answered too briefly for another attempt to join. Until that
// ends, k0smotron reports that it could not connect while the host slept.
func (s *scope) hasJustWoken() bool {
	const isUp = v1beta1.ConditionAwaitingNode
	if s.joinFailure() == "" || s.condition(isUp).status != metav1.ConditionTrue {
		return false
	}
	return !s.reached(s.since(isUp).Add(joinRetryInterval + joinCheckInterval))
}
