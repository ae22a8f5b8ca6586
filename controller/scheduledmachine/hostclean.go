package scheduledmachine

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// selfCleanDelay is how long a host must show no sign of k0s after a failed clean-up. In that time
// it has either cleaned itself or started its kubelet.
const selfCleanDelay = 3 * time.Minute

// checkHostClean updates the condition HostNotClean. It checks the host when its Machine is gone,
// and then until it is clean. The next join cleans the host, too.
func (r *Reconciler) checkHostClean(ctx context.Context, s *scope) error {
	conditions := &s.sm.Status.Conditions
	was := meta.FindStatusCondition(*conditions, v1alpha1.ConditionHostNotClean)
	if s.machine != nil || s.deleting() || was == nil && !s.hostHasLeft() {
		meta.RemoveStatusCondition(conditions, v1alpha1.ConditionHostNotClean)
		return nil
	}
	reason, message := r.Hosts.NotClean(ctx, s.sm)
	if reason == "" {
		if was == nil || was.Reason == v1alpha1.ReasonHostCleansUp && s.over(was.LastTransitionTime.Add(selfCleanDelay)) {
			meta.RemoveStatusCondition(conditions, v1alpha1.ConditionHostNotClean)
			return nil
		}
		reason, message = v1alpha1.ReasonHostCleansUp, "The clean-up of the host was not complete; it counts as clean after three minutes without a sign of k0s"
	}
	hostprobe.SetNotClean(s.sm, reason, message, s.now)
	s.requeueAfter(hostprobe.Interval)
	return nil
}

// hostHasLeft reports whether the last status had a Machine whose host had joined, and that no user
// has abandoned.
func (s *scope) hostHasLeft() bool {
	last := &s.before.Status
	if last.MachineRef == nil || s.sm.Annotations[v1alpha1.AbandonAnnotation] == string(last.MachineRef.UID) {
		return false
	}
	return last.ProviderID != "" || last.Reclaim != nil && last.Reclaim.MachineUID == last.MachineRef.UID
}

// unlessHostNotClean keeps the condition Ready False until the host is clean.
func (s *scope) unlessHostNotClean(ready verdict) verdict {
	if unclean := s.condition(v1alpha1.ConditionHostNotClean); unclean.status == metav1.ConditionTrue && ready.status == metav1.ConditionTrue {
		return no(v1alpha1.ReasonHostNotClean, unclean.message)
	}
	return ready
}

// markNode sets LentToAnnotation, by which the Node is recognized if its ScheduledMachine is missing
// from a restored backup, and removes UnclaimedAnnotation with its cordon. An error blocks nothing
// else.
func (r *Reconciler) markNode(ctx context.Context, s *scope) error {
	cluster := s.sm.Namespace + "/" + s.sm.Spec.ClusterName
	if s.node == nil {
		return nil
	}
	unmarked := !s.paused() && s.wanted() && s.node.Annotations[v1alpha1.LentToAnnotation] != cluster
	if !unmarked && s.node.Annotations[v1alpha1.UnclaimedAnnotation] == "" {
		return nil
	}
	uncordon := ""
	if s.node.Annotations[v1alpha1.UnclaimedAnnotation] == childcluster.UnclaimedCordoned {
		if !s.wanted() {
			return nil
		}
		uncordon = `,"spec":{"unschedulable":null}`
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q,%q:null}}%s}`, s.node.UID, v1alpha1.LentToAnnotation, cluster, v1alpha1.UnclaimedAnnotation, uncordon)
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return s.child.Client.Patch(ctx, s.node.DeepCopy(), client.RawPatch(types.MergePatchType, patch))
	})
	if err != nil && !childcluster.Moved(err) {
		ctrl.LoggerFrom(ctx).Info("Annotating the Node failed", "node", s.node.Name, "reason", err.Error())
		s.requeueAfter(faultRetryInterval)
	}
	return nil
}
