package scheduledmachine

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/status"
)

// readAddressChange sets addressChanged. The status does not say which host has refused, and there is
// no Machine while the schedule is closed, so the reconciler also keeps the address in memory.
func (r *Reconciler) readAddressChange(_ context.Context, s *scope) (wait, error) {
	if s.machine != nil && !isSetUp(s.machine) {
		tried := s.machine.GetAnnotations()[v1alpha1.AddressAnnotation]
		s.addressChanged = tried != "" && tried != hostprobe.AddressOf(s.sm)
	}
	if !meta.IsStatusConditionTrue(s.sm.Status.Conditions, v1alpha1.ConditionHostUnfit) {
		r.unfitAddresses.Delete(key(s.sm))
	} else if unfit, _ := r.unfitAddresses.LoadOrStore(key(s.sm), hostprobe.AddressOf(s.sm)); unfit != hostprobe.AddressOf(s.sm) {
		s.addressChanged = true
	}
	return wait{}, nil
}

// setHostUnfit records a refusal that needs a person. The condition outlasts the Machine and the
// schedule, because a host may suspend each night before an alert has fired.
func (s *scope) setHostUnfit() {
	const kind = v1alpha1.ConditionHostUnfit
	if stored := meta.FindStatusCondition(s.sm.Status.Conditions, kind); stored != nil {
		stored.Message = k0smotron.CurrentMessage(stored.Message)
	}
	conditions, known := &s.sm.Status.Conditions, s.condition(kind)
	accepted := s.machine != nil && isSetUp(s.machine)
	switch {
	case s.takenOut(), accepted, s.addressChanged:
		if meta.RemoveStatusCondition(conditions, kind) {
			meta.RemoveStatusCondition(conditions, v1alpha1.ConditionAwaitingProgress) // the next wait gets its own deadline
		}
	case s.refusesAsUnfit():
		if known.message != s.waiting.message {
			meta.RemoveStatusCondition(conditions, kind) // another cause has another time
		}
		s.set(kind, yes(v1alpha1.ReasonHostRefuses, s.waiting.message))
	case k0smotron.FailedPast(s.joinFailure(), known.message):
		meta.RemoveStatusCondition(conditions, kind)
	}
}

func (s *scope) refusesAsUnfit() bool {
	return s.waiting.reason == v1alpha1.ReasonHostRefuses && !s.waiting.explained
}

// showEarlierRefusal repeats the condition HostUnfit in Ready, and reports whether it has done so.
// Released plugins only report a wait that Ready shows. Another fault keeps its place in Ready.
func (s *scope) showEarlierRefusal() bool {
	unfit := meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionHostUnfit)
	switch {
	case unfit == nil, s.refusesAsUnfit(), status.ReadyFault(&s.sm.Status) != nil:
		return false
	case s.unexplainedWait().status == metav1.ConditionFalse && !s.isRoutineWait():
		return false
	}
	s.set(v1alpha1.ConditionReady, no(v1alpha1.ReasonHostRefuses, status.EarlierRefusal(unfit)))
	// Ready may have been True earlier in this reconcile. A new time would cause a status write.
	if was := meta.FindStatusCondition(s.before.Status.Conditions, v1alpha1.ConditionReady); was != nil && was.Status == metav1.ConditionFalse {
		meta.FindStatusCondition(s.sm.Status.Conditions, v1alpha1.ConditionReady).LastTransitionTime = was.LastTransitionTime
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
	return isDeletedNow || s.state() == leaving || s.machineAge() < status.ProgressTimeout
}
