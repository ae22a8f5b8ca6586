package v1beta1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Phase summarizes the state of a ScheduledMachine. The conditions have the details.
// +kubebuilder:validation:Enum=Pending;Active;ShuttingDown;Inactive;Disabled;Terminated;EmergencyRemove;Error
type Phase string

// Phases of a ScheduledMachine.
const (
	// PhasePending: the schedule is open, and the machine has no Ready Node.
	PhasePending Phase = "Pending"
	// PhaseActive: the Node is Ready.
	PhaseActive Phase = "Active"
	// PhaseShuttingDown: the machine is being drained and removed.
	PhaseShuttingDown Phase = "ShuttingDown"
	// PhaseInactive: the schedule is closed, and there is no Machine.
	PhaseInactive Phase = "Inactive"
	// PhaseDisabled: spec.enabled or spec.schedule.enabled is false, or a reclaim holds the machine
	// out; there is no Machine.
	PhaseDisabled Phase = "Disabled"
	// PhaseTerminated: spec.killSwitch is true, and there is no Machine.
	PhaseTerminated Phase = "Terminated"
	// PhaseEmergencyRemove: the machine is being removed without drain, for its owner or the kill
	// switch.
	PhaseEmergencyRemove Phase = "EmergencyRemove"
	// PhaseError: the controller cannot continue until a user changes something; the condition Ready
	// has the cause.
	PhaseError Phase = "Error"
)

// Condition types of a ScheduledMachine. Their reasons are in reasons.go.
const (
	// ConditionReady: the machine takes pods, or is out of its cluster as its spec requires. Otherwise
	// the reason is the first cause found. It is not True while the machine has ConditionHostUnfit.
	ConditionReady = "Ready"
	// ConditionStalled, present while true: the controller cannot continue until a user changes
	// something. kstatus reports it as a failure.
	ConditionStalled = "Stalled"
	// ConditionScheduled: the schedule is enabled and open. The message has the time of the next
	// change.
	ConditionScheduled = "Scheduled"
	// ConditionSpotScheduleResolved, present while spec.schedule is a reference: the schedule provider
	// has an answer. The message names the provider, and its answer or why there is none.
	ConditionSpotScheduleResolved = "SpotScheduleResolved"
	// ConditionTemplatesValid: the API server accepts the objects of bootstrapSpec and infrastructureSpec.
	ConditionTemplatesValid = "TemplatesValid"
	// ConditionNotActedUpon, present while true: the spec has a field that is stored and has no effect.
	ConditionNotActedUpon = "NotActedUpon"
	// ConditionMachineReady: the Machine exists and its Node is Ready.
	ConditionMachineReady = "MachineReady"
	// ConditionChildClusterReachable: the API server of the child cluster answers with the credentials
	// of its kubeconfig Secret.
	ConditionChildClusterReachable = "ChildClusterReachable"
	// ConditionNodeTainted: the Node has the taints of spec.nodeTaints.
	ConditionNodeTainted = "NodeTainted"
	// ConditionTaintOwnershipConflict, present while true: another client has applied a taint of
	// spec.nodeTaints with another value. The controller does not overwrite it.
	ConditionTaintOwnershipConflict = "TaintOwnershipConflict"
	// ConditionReclaimed: the machine was reclaimed by its owner or for a shortage of memory, and is
	// held out until it is released.
	ConditionReclaimed = "Reclaimed"
	// ConditionNodeIdentityMismatch, present while true: Cluster API mapped the Machine to a Node that
	// may belong to another machine. The controller does not change that Node.
	ConditionNodeIdentityMismatch = "NodeIdentityMismatch"
	// ConditionNotBroughtOver, present while true: the objects that the Rust version
	// created for the machine could not be migrated. The machine still follows its schedule.
	ConditionNotBroughtOver = "NotBroughtOver"
	// ConditionShuttingDown, present while true: the machine is being removed. The reason is the
	// current step; the message has what it waits for and what a user can do.
	ConditionShuttingDown = "ShuttingDown"
	// ConditionHostAway, present while true: the Machine has to be created or deleted, and its host
	// does not answer over SSH.
	ConditionHostAway = "HostAway"
	// ConditionAgentReady: the agent on the machine's Node runs with the current spec.killIfCommands.
	// Absent when the list is empty and no agent is left on the child cluster, so that `kubectl wait`
	// does not wait for an agent that is never installed.
	ConditionAgentReady = "AgentReady"
)

// ScheduledMachineStatus is the observed state of a ScheduledMachine. Only the controller writes
// it.
type ScheduledMachineStatus struct {
	// phase summarizes the state of the machine; the conditions have the details.
	// +optional
	Phase Phase `json:"phase,omitempty"`
	// message explains the phase in one or two sentences.
	// +optional
	Message string `json:"message,omitempty"`
	// inSchedule is true while the schedule is open, even if the machine is disabled.
	// +optional
	InSchedule bool `json:"inSchedule"`
	// ready is true while phase is Active.
	// +optional
	// +kubebuilder:default=false
	Ready bool `json:"ready,omitempty"`
	// spotSchedule is the last known state of the schedule provider that spec.schedule refers to.
	// +optional
	SpotSchedule *SpotScheduleStatus `json:"spotSchedule,omitempty"`
	// nextActivation is when the schedule opens next.
	// +optional
	NextActivation *metav1.Time `json:"nextActivation,omitempty"`
	// nextCleanup is when the schedule closes next.
	// +optional
	NextCleanup *metav1.Time `json:"nextCleanup,omitempty"`
	// lastScheduledTime is when the last Machine was created.
	// +optional
	LastScheduledTime *metav1.Time `json:"lastScheduledTime,omitempty"`
	// machineRef is the Cluster API Machine.
	// +optional
	MachineRef *corev1.ObjectReference `json:"machineRef,omitempty"`
	// bootstrapRef is the object created from spec.bootstrapSpec.
	// +optional
	BootstrapRef *corev1.ObjectReference `json:"bootstrapRef,omitempty"`
	// infrastructureRef is the object created from spec.infrastructureSpec.
	// +optional
	InfrastructureRef *corev1.ObjectReference `json:"infrastructureRef,omitempty"`
	// nodeRef is the machine's Node in the child cluster. While the child cluster is unreachable, it
	// is the last known Node.
	// +optional
	NodeRef *NodeReference `json:"nodeRef,omitempty"`
	// lastHost identifies the host if its Node is named differently from the ScheduledMachine. If the
	// host registers that Node without a Machine, the controller removes the Node.
	// +optional
	LastHost *HostIdentity `json:"lastHost,omitempty"`
	// lastKubeletPort is the port of the kubelet in the current or last loan, or "none" if it had its
	// own network. The controller probes that port to find a kubelet that a clean-up has left running.
	// +optional
	LastKubeletPort string `json:"lastKubeletPort,omitempty"`
	// providerID is the Node's identifier at the infrastructure provider.
	// +optional
	ProviderID string `json:"providerID,omitempty"`
	// appliedNodeTaints are the taints that the controller owns on the Node. The controller records
	// each taint here before applying it, and never removes a taint that is not listed.
	// +optional
	// +kubebuilder:validation:MaxItems=100
	// +listType=atomic
	AppliedNodeTaints []NodeTaint `json:"appliedNodeTaints,omitempty"`
	// shutdown is the record of the graceful removal in progress.
	// +optional
	Shutdown *ShutdownStatus `json:"shutdown,omitempty"`
	// replacement is the record of broken Machines, while the condition Replacement is present.
	// +optional
	Replacement *ReplacementStatus `json:"replacement,omitempty"`
	// refusal is the cause of the condition HostUnfit, while that is present.
	// +optional
	Refusal *RefusalStatus `json:"refusal,omitempty"`
	// hostMayWrite is true while the condition HostAway is present for a host that may still write to
	// the volumes of its Node. Such a host is not abandoned automatically.
	// +optional
	HostMayWrite bool `json:"hostMayWrite,omitempty"`
	// wake is the record of the recent attempts to wake the host, and of its refusal to join.
	// +optional
	Wake *WakeStatus `json:"wake,omitempty"`
	// reclaim is the record of the last emergency removal that the Node requested, and of the hold
	// that follows it.
	// +optional
	Reclaim *ReclaimStatus `json:"reclaim,omitempty"`
	// termination is the record of the last removal by spec.killSwitch.
	// +optional
	Termination *Removal `json:"termination,omitempty"`
	// +optional
	// +listType=map
	// +listMapKey=type
	// conditions are the current conditions of the machine.
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// observedGeneration is the generation of the spec that this status is based on.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
}

// RefusalStatus records a refusal to join that lasts until the host or the spec is corrected.
type RefusalStatus struct {
	// reason names the check of the host that has failed, for example DiskFull or HostKeyMismatch.
	Reason string `json:"reason"`
	// address is the SSH address and port of that host. It is empty for a host from a pool.
	Address string `json:"address"`
	// hostKey is the value of the annotation 5spot.finos.org/host-key that the host has not proved.
	// +optional
	HostKey string `json:"hostKey,omitempty"`
	// since is when the host first refused for this reason.
	Since metav1.Time `json:"since"`
}

// NodeReference names a Node of the child cluster.
type NodeReference struct {
	// apiVersion is the API version of a Node, always v1. The Rust version requires this field.
	// +optional
	// +kubebuilder:default=v1
	APIVersion string `json:"apiVersion,omitempty"`
	// kind is the kind of the object, always Node.
	// +optional
	// +kubebuilder:default=Node
	Kind string `json:"kind,omitempty"`
	// name is the name of the Node.
	Name string `json:"name"`
	// uid is the UID of the Node, which distinguishes it from a later Node with the same name.
	// +optional
	UID types.UID `json:"uid,omitempty"`
}

// HostIdentity identifies the host of a Node.
type HostIdentity struct {
	// nodeName is the name of the Node.
	NodeName string `json:"nodeName"`
	// machineID is the machine ID that the kubelet reports.
	MachineID string `json:"machineID"`
}
