package v1beta1

// Reasons of the condition Ready.
const (
	// ReasonNodeReady: the schedule is open, and the Node is Ready and takes pods.
	ReasonNodeReady = "NodeReady"
	// ReasonPending: the schedule is open, and there is no Machine yet.
	ReasonPending = "Pending"
	// ReasonShuttingDown: the machine is being drained and removed.
	ReasonShuttingDown = "ShuttingDown"
	// ReasonEmergencyRemove: the machine is being removed without drain.
	ReasonEmergencyRemove = "EmergencyRemove"
	// ReasonKillSwitch: there is no Machine, because spec.killSwitch is true.
	ReasonKillSwitch = "KillSwitch"
	// ReasonAPIError: the controller's requests for this machine have failed for 30 seconds. The other
	// conditions may be outdated. Also the reason of an event.
	ReasonAPIError = "APIError"
)

// Reasons of the condition Ready while the Node is Ready and takes no pods, beside
// ReasonAgentNotArmed. All but the last are conditions of the Node, and reasons of events.
const (
	// ReasonDiskPressure: the host is short of disk space or inodes.
	ReasonDiskPressure = "DiskPressure"
	// ReasonMemoryPressure: the host is short of memory.
	ReasonMemoryPressure = "MemoryPressure"
	// ReasonPIDPressure: the host is short of process IDs.
	ReasonPIDPressure = "PIDPressure"
	// ReasonNetworkUnavailable: the network plugin has not set up the Node.
	ReasonNetworkUnavailable = "NetworkUnavailable"
	// ReasonNodeCordoned: the Node is cordoned.
	ReasonNodeCordoned = "NodeCordoned"
)

// Reasons of the conditions Ready and Stalled. The controller cannot continue until a user changes
// something.
const (
	// ReasonInvalidSchedule: spec.schedule has an unknown time zone or an invalid cron expression. The
	// condition Scheduled is then Unknown with the same reason.
	ReasonInvalidSchedule = "InvalidSchedule"
	// ReasonInvalidSpec: another field of the spec has a value that cannot be used.
	ReasonInvalidSpec = "InvalidSpec"
	// ReasonNameTaken: an object with the same name exists that does not belong to this
	// ScheduledMachine. The controller does not change it.
	ReasonNameTaken = "NameTaken"
	// ReasonOtherName: the Rust version created the Machine of this ScheduledMachine under
	// another name. The controller neither changes it nor creates a second one.
	ReasonOtherName = "OtherName"
	// ReasonNoPodSecurity: the machine has an owner, and its child cluster does not enforce the policies
	// of install-pod-security.yaml.
	ReasonNoPodSecurity = "NoPodSecurity"
	// ReasonPoliciesForbidden: the child cluster's kubeconfig may not read those policies.
	ReasonPoliciesForbidden = "PoliciesForbidden"
	// ReasonNoIsolation: the machine has an owner, and spec.hostIsolation cannot hold with its provider
	// or with the child cluster's network plugin.
	ReasonNoIsolation = "NoIsolation"
	// ReasonHostKeyMismatch: the host answers over SSH, and does not prove the key in HostKeyAnnotation.
	// Also a reason of ConditionHostUnfit.
	ReasonHostKeyMismatch = "HostKeyMismatch"
	// ReasonKindNotServed: the management cluster does not serve the kind of spec.bootstrapSpec or
	// spec.infrastructureSpec.
	ReasonKindNotServed = "KindNotServed"
	// ReasonRefused: the API server of the management cluster rejected an object. Also a reason of
	// NotBroughtOver.
	ReasonRefused = "Refused"
)

// Reasons of the condition Scheduled. All but ReasonInSchedule are also reasons of Ready while
// there is no Machine.
const (
	// ReasonInSchedule: the schedule is open.
	ReasonInSchedule = "InSchedule"
	// ReasonOutOfSchedule: the schedule is closed.
	ReasonOutOfSchedule = "OutOfSchedule"
	// ReasonScheduleDisabled: spec.enabled or spec.schedule.enabled is false.
	ReasonScheduleDisabled = "ScheduleDisabled"
)

// Reasons of the condition SpotScheduleResolved. With all but ReasonResolved, the provider's last
// answer counts; without one, the machine stays out.
const (
	// ReasonResolved: the schedule provider has an answer.
	ReasonResolved = "Resolved"
	// ReasonProviderCRDNotInstalled: the management cluster does not serve the provider's kind.
	ReasonProviderCRDNotInstalled = "ProviderCRDNotInstalled"
	// ReasonProviderNotFound: the provider does not exist in the namespace.
	ReasonProviderNotFound = "ProviderNotFound"
	// ReasonProviderForbidden: the controller's role does not allow reading the provider.
	ReasonProviderForbidden = "ProviderForbidden"
	// ReasonProviderUnreadable: requests for the provider fail, and its last answer has ended.
	ReasonProviderUnreadable = "ProviderUnreadable"
	// ReasonProviderInvalid: the spec of a TimeBasedSpotSchedule or CapitalMarketsSchedule is invalid.
	ReasonProviderInvalid = "ProviderInvalid"
	// ReasonProviderNotReady: the provider has a condition Ready that is not True.
	ReasonProviderNotReady = "ProviderNotReady"
	// ReasonStatusActiveMissing: the provider's status.active is missing or not a boolean.
	ReasonStatusActiveMissing = "StatusActiveMissing"
)

// Reasons of the condition TemplatesValid, beside ReasonInvalidSpec and ReasonRefused.
const (
	// ReasonAccepted: a dry run has succeeded.
	ReasonAccepted = "Accepted"
	// ReasonUnknownFields: a template of ToleratedTemplatesAnnotation has fields that the provider drops.
	ReasonUnknownFields = "UnknownFields"
)

// ToleratedTemplatesAnnotation on a ScheduledMachine has the hashes of templates that may have unknown
// fields, because they are unchanged since a controller up to 1.2.0 accepted them.
const ToleratedTemplatesAnnotation = "5spot.finos.org/tolerated-templates"

// ReasonKataNotSupported is the reason of the condition NotActedUpon while spec.kata is set.
const ReasonKataNotSupported = "KataNotSupported"

// Reasons of the condition MachineReady. Ready has the same reason while the machine is joining.
const (
	// ReasonNoMachine: there is no Machine.
	ReasonNoMachine = "NoMachine"
	// ReasonMachineDeleting: the Machine is being deleted.
	ReasonMachineDeleting = "MachineDeleting"
	// ReasonWaitingForBootstrap: the bootstrap provider has not created the bootstrap data yet.
	ReasonWaitingForBootstrap = "WaitingForBootstrap"
	// ReasonWaitingForInfrastructure: the infrastructure provider has not set up the host yet.
	ReasonWaitingForInfrastructure = "WaitingForInfrastructure"
	// ReasonHostRefuses: the host does not join now, for example because a program of
	// spec.killIfCommands runs on it or its owner has created /etc/5spot/keep. See also ReasonHostUnfit.
	ReasonHostRefuses = "HostRefuses"
	// ReasonWaitingForNode: the host is set up, and its Node has not registered yet.
	ReasonWaitingForNode = "WaitingForNode"
	// ReasonNodeGone: the Node had registered, and no longer exists.
	ReasonNodeGone = "NodeGone"
	// ReasonNodeNotReady: the Node is not Ready, or its kubelet does not report.
	ReasonNodeNotReady = "NodeNotReady"
	// ReasonNodeIdentityMismatch: see the condition NodeIdentityMismatch.
	ReasonNodeIdentityMismatch = "NodeIdentityMismatch"
)

// Reasons of the condition ChildClusterReachable.
const (
	// ReasonConnected: the API server of the child cluster answers.
	ReasonConnected = "Connected"
	// ReasonNotConnected: the API server does not answer, or the kubeconfig Secret is missing or
	// invalid. Conditions about the Node are then Unknown with the same reason.
	ReasonNotConnected = "NotConnected"
)

// Reasons of the condition NodeTainted.
const (
	// ReasonTaintsApplied: the Node has all taints of spec.nodeTaints.
	ReasonTaintsApplied = "TaintsApplied"
	// ReasonNoTaints: spec.nodeTaints is empty.
	ReasonNoTaints = "NoTaints"
	// ReasonNoNode: there is no Node.
	ReasonNoNode = "NoNode"
	// ReasonApplyingTaints: the taints are applied when the Node is Ready.
	ReasonApplyingTaints = "ApplyingTaints"
	// ReasonTaintOwnershipConflict: see the condition TaintOwnershipConflict. The other taints are on
	// the Node.
	ReasonTaintOwnershipConflict = "TaintOwnershipConflict"
)

// ReasonValueDiffers is the reason of the condition TaintOwnershipConflict.
const ReasonValueDiffers = "ValueDiffers"

// ReasonNodeNotOurs is the reason of the condition NodeIdentityMismatch.
const ReasonNodeNotOurs = "NodeNotOurs"

// Reasons of the condition Reclaimed.
const (
	// ReasonEmergencyReclaim: the owner reclaimed the machine. Also the reason of the event.
	ReasonEmergencyReclaim = "EmergencyReclaim"
	// ReasonReleased: the machine was released to follow its schedule again.
	ReasonReleased = "Released"
)

// Reasons of the condition ShuttingDown, in the order of the steps. The reason is
// ReasonNotConnected while the child cluster is unreachable and the Node cannot be drained,
// ReasonWaitingForBootstrap while the Machine is kept for up to ten minutes because its
// infrastructure object could not be deleted without bootstrap data, and ReasonMachineDeleting at
// the end.
const (
	// ReasonGracePeriod: the drain begins when spec.gracefulShutdownTimeout is over.
	ReasonGracePeriod = "GracePeriod"
	// ReasonDraining: the Node is cordoned and its pods are being evicted. The message lists the
	// remaining pods and why they remain.
	ReasonDraining = "Draining"
)

// Reasons of the condition ShuttingDown while a deletion is blocked. The message has what to do.
const (
	// ReasonClusterGone: the Cluster no longer exists, and Cluster API does not delete a Machine
	// without it.
	ReasonClusterGone = "ClusterGone"
	// ReasonPaused: the Cluster, the Machine or the ScheduledMachine is paused. The Node is not
	// drained, and a Machine that is being deleted remains.
	ReasonPaused = "Paused"
	// ReasonDeletionHook: a pre-drain or pre-terminate annotation on the Machine blocks its deletion.
	ReasonDeletionHook = "DeletionHook"
	// ReasonInfrastructureStuck: the infrastructure object still has a finalizer minutes after its
	// deletion.
	ReasonInfrastructureStuck = "InfrastructureStuck"
)

// ReasonHostAway is the reason of the condition HostAway, and of ShuttingDown while the deletion of
// a Machine waits for its host.
const ReasonHostAway = "HostAway"

// Reasons that only events have.
const (
	// ReasonDeletedBeforeBootstrap: an emergency removal deleted a Machine without bootstrap data. Its
	// infrastructure object may remain.
	ReasonDeletedBeforeBootstrap = "DeletedBeforeBootstrap"
	// ReasonReclaimReleased: a reclaimed machine follows its schedule again.
	ReasonReclaimReleased = "ReclaimReleased"
	// ReasonEmergencyReclaimDisabledSchedule: the controller set spec.schedule.enabled to false after
	// a reclaim, because of afterReclaim: DisableSchedule.
	ReasonEmergencyReclaimDisabledSchedule = "EmergencyReclaimDisabledSchedule"
	// ReasonDrainTimedOut: nodeDrainTimeout was over before the Node was empty. The event lists the
	// pods that were removed with the machine.
	ReasonDrainTimedOut = "DrainTimedOut"
	// ReasonMachineAdopted: the controller adopted a Machine that was restored or moved together with
	// its ScheduledMachine.
	ReasonMachineAdopted = "MachineAdopted"
)

// Reasons of the condition AgentReady when it is True. They are the states of the agent.
const (
	// ReasonArmed: the agent requests the removal of the machine when a program matches.
	ReasonArmed = "Armed"
	// ReasonAlreadyRunning: the agent is armed, and a program was already running when its entry was
	// added to spec.killIfCommands. The machine is removed when such a program starts the next time.
	// Also the reason of an event.
	ReasonAlreadyRunning = "AlreadyRunning"
	// ReasonRequesting: a program matched, and the request is not stored on the Node yet.
	ReasonRequesting = "Requesting"
	// ReasonRequested: the Node has a request for its removal.
	ReasonRequested = "Requested"
)

// Reasons of the condition AgentReady when it is False, or Unknown with the last two. ReasonNoNode
// is also one of them: the machine has no Node, or its Node may belong to another machine.
const (
	// ReasonInvalidEntry: an entry of spec.killIfCommands is invalid. The agent uses the others.
	// Also a reason of Stalled: a machine with an entry that cannot match does not join.
	ReasonInvalidEntry = "InvalidEntry"
	// ReasonNotOurs: another controller manages the agent of the Node.
	ReasonNotOurs = "NotOurs"
	// ReasonNotProjected: the API server of the child cluster rejected the label or the ConfigMap.
	ReasonNotProjected = "NotProjected"
	// ReasonLabelRefused: the agent's label on the Node has another value, which opts out of the
	// agent.
	ReasonLabelRefused = "LabelRefused"
	// ReasonInstalling: the Node is labelled, and no agent has reported yet.
	ReasonInstalling = "Installing"
	// ReasonStateUnreadable: the Node's annotation with the state of the agent is invalid.
	ReasonStateUnreadable = "StateUnreadable"
	// ReasonConfigPending: the agent does not run with the current configuration yet.
	ReasonConfigPending = "ConfigPending"
	// ReasonStandby: the host has no Node that the agent could remove, or the agent cannot see
	// processes.
	ReasonStandby = "Standby"
	// ReasonInert: the agent's configuration is empty.
	ReasonInert = "Inert"
	// ReasonRemoving: spec.killIfCommands is empty, and the agent is being uninstalled.
	ReasonRemoving = "Removing"
	// ReasonStale: the Node is not Ready, so the last state of its agent may be outdated.
	ReasonStale = "Stale"
	// ReasonUnreachable: the child cluster does not answer.
	ReasonUnreachable = "Unreachable"
)
