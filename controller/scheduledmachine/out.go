package scheduledmachine

import (
	"cmp"
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// The steps of the states in which the machine is out of its cluster, as its spec requires.

func awaitEnabled(_ context.Context, s *scope) (wait, error) {
	return wait{message: s.sm.Spec.DisabledBy() + " is false"}, nil
}

func awaitRelease(_ context.Context, s *scope) (wait, error) {
	return wait{message: s.heldMessage()}, nil
}

func awaitKillSwitch(context.Context, *scope) (wait, error) {
	return wait{message: "spec.killSwitch is true"}, nil
}

// selfCleanDelay is how long a host must show no sign of k0s after a failed clean-up. In that time
// it has either cleaned itself or started its kubelet.
const selfCleanDelay = 3 * time.Minute

// checkHostClean updates the condition HostNotClean. It checks the host when its Machine is gone,
// and then until it is clean. The next join cleans the host, too.
func (r *Reconciler) checkHostClean(ctx context.Context, s *scope) (wait, error) {
	conditions := &s.sm.Status.Conditions
	was := meta.FindStatusCondition(*conditions, v1beta1.ConditionHostNotClean)
	if inDoubt := was != nil || s.hostHasLeft(); s.machine != nil || s.deleted() || !inDoubt {
		meta.RemoveStatusCondition(conditions, v1beta1.ConditionHostNotClean)
		return wait{}, nil
	}
	s.sm.Status.LastKubeletPort = cmp.Or(s.sm.Status.LastKubeletPort, hostprobe.KubeletPort(s.sm)) // for a loan without a record
	reason, message, err := r.Hosts.For(hostprobe.Departure).NotClean(ctx, s.sm, s.host)
	if err != nil {
		return wait{}, postponeAtLimit(err)
	}
	if reason == "" {
		cleanedItself := was != nil && was.Reason == v1beta1.ReasonHostCleansUp && s.reached(was.LastTransitionTime.Add(selfCleanDelay))
		if was == nil || cleanedItself {
			meta.RemoveStatusCondition(conditions, v1beta1.ConditionHostNotClean)
			return wait{}, nil
		}
		reason, message = v1beta1.ReasonHostCleansUp, "The clean-up of the host was not complete; the host is considered clean after three minutes without a sign of k0s"
	}
	hostprobe.SetNotClean(s.sm, reason, message, s.now)
	return wait{until: s.after(hostprobe.Interval)}, nil
}

// hostHasLeft is hadJoined, unless a user has abandoned that Machine.
func (s *scope) hostHasLeft() bool {
	return s.hadJoined() && s.sm.Annotations[v1beta1.AbandonAnnotation] != string(s.before.Status.MachineRef.UID)
}

// hadJoined reports whether the last status had a Machine whose host had joined.
func (s *scope) hadJoined() bool {
	last := &s.before.Status
	if last.MachineRef == nil {
		return false
	}
	reclaimed := last.Reclaim != nil && last.Reclaim.MachineUID == last.MachineRef.UID
	return last.ProviderID != "" || reclaimed
}

// unlessHostNotClean keeps the condition Ready False until the host is clean.
func (s *scope) unlessHostNotClean(ready verdict) verdict {
	if unclean := s.condition(v1beta1.ConditionHostNotClean); unclean.status == metav1.ConditionTrue && ready.status == metav1.ConditionTrue {
		return no(v1beta1.ReasonHostNotClean, unclean.message)
	}
	return ready
}
