package v1beta1

// Annotations for the removal of machines.
const (
	// HostOffAnnotation on a ScheduledMachine confirms that its silent host is switched off, so that
	// its volumes can be detached. The message of the condition HostAway has the value, which applies
	// to one outage.
	HostOffAnnotation = "5spot.finos.org/host-off"
	// LentToAnnotation is on the Node of a ScheduledMachine; its value is <namespace>/<clusterName>.
	// If no Machine claims such a Node, for example after a restore, the controller removes it.
	LentToAnnotation = "5spot.finos.org/lent-to"
	// UnclaimedAnnotation is on a lent Node that a controller is going to delete, because it has no
	// Machine for it. A controller that has the Machine removes the annotation, which keeps the Node.
	UnclaimedAnnotation = "5spot.finos.org/unclaimed"
	// CordonedAnnotation is "true" on a Node that the controller has cordoned. Unlike the status, it
	// survives a restore of the management cluster.
	CordonedAnnotation = "5spot.finos.org/cordoned"
	// GuardTakesDeletionsAnnotation is on the Machine; it is "true" if the host's guard kills the pods
	// when the agent reports that the Node was deleted, whatever the clean-up commands are.
	GuardTakesDeletionsAnnotation = "5spot.finos.org/guard-takes-deletions"
)

// Condition types for removals that are not complete.
const (
	// ConditionHostNotClean, present while true: the Machine is gone, and software of the cluster may
	// still run on its host.
	ConditionHostNotClean = "HostNotClean"
	// ConditionReclaimWaiting, present while true: the Node has requested its removal more than ten
	// seconds ago, and the removal has not begun.
	ConditionReclaimWaiting = "ReclaimWaiting"
)

// Reasons of the condition HostNotClean.
const (
	// ReasonHostSilent: the host does not answer over SSH.
	ReasonHostSilent = "HostSilent"
	// ReasonKubeletRuns: the kubelet's port is open, or its Node has registered again.
	ReasonKubeletRuns = "KubeletRuns"
	// ReasonHostCleansUp: neither is the case any more, and the host gets time to clean itself.
	ReasonHostCleansUp = "HostCleansUp"
)

// ReasonHostNotClean is the reason of the condition Ready while HostNotClean is present.
const ReasonHostNotClean = "HostNotClean"

// ReasonScheduledMachineGone is the reason of the event on a Machine that has no ScheduledMachine, and
// will be removed.
const ReasonScheduledMachineGone = "ScheduledMachineGone"

// ReasonReclaimWaiting is the reason of the condition ReclaimWaiting.
const ReasonReclaimWaiting = "ReclaimWaiting"
