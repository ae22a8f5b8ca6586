package status

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// bootstrapTimeout is how long a Machine may wait for its bootstrap data, which takes seconds.
const bootstrapTimeout = 15 * time.Minute

// Blocked returns the condition Ready if the machine needs an administrator, and otherwise nil. The
// alert, the event and the plugin all use it. It lists the exceptions, so a new reason is reported
// without a change here.
func Blocked(status *v1alpha1.ScheduledMachineStatus, now time.Time) *metav1.Condition {
	ready := meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady)
	if ready == nil || ready.Status == metav1.ConditionTrue {
		return nil
	}
	switch ready.Reason {
	case v1alpha1.ReasonPending, v1alpha1.ReasonHostRefuses, v1alpha1.ReasonShuttingDown, v1alpha1.ReasonEmergencyRemove,
		v1alpha1.ReasonMachineDeleting, v1alpha1.ReasonNoMachine, v1alpha1.ReasonPaused, v1alpha1.ReasonNodeCordoned:
		return nil // it waits for its host, its owner or its turn, or a user wants it so
	case v1alpha1.ReasonWaitingForInfrastructure, v1alpha1.ReasonWaitingForNode, v1alpha1.ReasonNodeNotReady, v1alpha1.ReasonNodeGone:
		return nil // its host is off, or the Machine is replaced, which has its own alert
	case v1alpha1.ReasonAgentNotArmed, v1alpha1.ReasonNotConnected, v1alpha1.ReasonHostNotClean:
		return nil // each has its own alert
	case v1alpha1.ReasonApplyingTaints, v1alpha1.ReasonTaintOwnershipConflict:
		return nil // the Node takes pods
	case v1alpha1.ReasonWaitingForBootstrap:
		if created := status.LastScheduledTime; created == nil || now.Sub(created.Time) < bootstrapTimeout {
			return nil
		}
	}
	return ready
}
