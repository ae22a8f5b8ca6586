package sim

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// hoursMargin covers the retries of the controller, and the time in which a kubelet ends a pod.
const hoursMargin = time.Minute

// checkHours watches RuleHours. The time counts while the machine is not due and its kubelet reports.
func (h *Host) checkHours() {
	limit, limited := h.leaveLimit()
	stays := limited && h.node != nil && h.kubeletOnline() && !h.has(PodsStuck) && slices.ContainsFunc(h.Pods(), h.isWorkload)
	h.overdue.set(stays, func(check func()) { h.awaitBy(time.Now(), limit+hoursMargin, check) }, func() {
		h.violated(RuleHours, "%d pods run on the host", len(h.containers))
	})
}

// leaveLimit returns how long pods may stay on a machine that is not due. There is no limit during a
// pause, with an invalid schedule, or with a nodeDrainTimeout of zero.
func (h *Host) leaveLimit() (limit time.Duration, limited bool) {
	sm := h.scheduled
	if sm == nil || len(h.containers) == 0 || h.isDue() {
		return 0, false
	}
	grace, _ := time.ParseDuration(string(sm.Spec.GracefulShutdownTimeout))
	drain, _ := time.ParseDuration(string(sm.Spec.NodeDrainTimeout))
	paused := h.Condition(v1beta1.ConditionShuttingDown).Reason == v1beta1.ReasonPaused
	invalid := h.Condition(v1beta1.ConditionStalled).Reason == v1beta1.ReasonInvalidSchedule
	return grace + drain, drain > 0 && !paused && !invalid
}

// isWorkload reports whether a pod runs that a drain has to remove.
func (h *Host) isWorkload(pod *corev1.Pod) bool {
	endsWithNode := childcluster.EndsWithNode(&metav1.PartialObjectMetadata{ObjectMeta: pod.ObjectMeta})
	return h.containers[pod.UID] && !endsWithNode && pod.Labels["cluster.x-k8s.io/drain"] != "skip"
}
