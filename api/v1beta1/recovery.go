package v1beta1

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AgentCheckAnnotation on a ScheduledMachine changes the rule that its Node takes pods only while
// the agent is armed.
const AgentCheckAnnotation = "5spot.finos.org/agent-check"

// AddressAnnotation on a Machine is the SSH address for which it was created, or "" without one.
// Machines from before the taint agent-not-armed do not have it.
const AddressAnnotation = "5spot.finos.org/address"

// Results of ScheduledMachine.AgentCheck.
const (
	// AgentCheckStrict is the default. It requires an armed agent, with spec.killIfCommands if the agent
	// is known to get its list from the controller.
	AgentCheckStrict = "strict"
	// AgentCheckCurrentList requires an agent that is armed with spec.killIfCommands.
	AgentCheckCurrentList = "current-list"
	// AgentCheckOwnList requires an armed agent with any list, for agents that are installed and
	// configured without the DaemonSet.
	AgentCheckOwnList = "own-list"
	// AgentCheckOff requires no agent, for programs that make requests and report no state.
	AgentCheckOff = "off"
)

// AgentCheck returns what the Node needs to take pods. The value "auto" of AgentCheckAnnotation means
// AgentCheckStrict. So does an unknown value; known is then false.
func (sm *ScheduledMachine) AgentCheck() (check string, known bool) {
	value := strings.ToLower(strings.Trim(sm.Annotations[AgentCheckAnnotation], " \t\r\n\"'"))
	switch {
	case len(sm.Spec.KillIfCommands) == 0:
		return AgentCheckOff, true
	case value == AgentCheckOff || value == AgentCheckStrict || value == AgentCheckOwnList || value == AgentCheckCurrentList:
		return value, true
	}
	return AgentCheckStrict, value == "" || value == "auto"
}

// Conditions of a machine that cannot be lent although its schedule is open.
const (
	// ConditionAwaitingNode, present while true: the host is up, and its Node cannot take pods yet.
	// The reason is ReasonNodeNotReady or ReasonAgentNotArmed. If it lasts, the Machine is replaced.
	ConditionAwaitingNode = "AwaitingNode"
	// ConditionReplacement, present while true: a Machine was replaced, and no later one has worked
	// for an hour. status.replacement has the details.
	ConditionReplacement = "Replacement"
	// ConditionAddressInUse, present while true: no Machine is created, because another
	// ScheduledMachine uses the same host.
	ConditionAddressInUse = "AddressInUse"
	// ConditionSharedOutage, present while the machine does not work for a cause that others share: it
	// is only replaced in its turn. It is False for ten minutes afterwards.
	ConditionSharedOutage = "SharedOutage"
)

// Reasons of the condition SharedOutage.
const (
	// ReasonMostNodesDown: most lent Nodes of the cluster are not Ready or have no armed agent.
	ReasonMostNodesDown = "MostNodesDown"
	// ReasonAgentRollout: the Node has no armed agent while the agent's DaemonSet is being updated.
	ReasonAgentRollout = "AgentRollout"
	// ReasonRecovering: the outage is over, and the machine gets time to recover, too.
	ReasonRecovering = "Recovering"
)

// ReplacementStatus is the record of the broken Machines since the machine last worked.
type ReplacementStatus struct {
	// attempts is the number of Machines that have failed. The backoff between joins grows with it.
	Attempts int32 `json:"attempts"`
	// reason is why the last Machine was removed: NodeNotReady, AgentNotArmed or AddressInUse.
	Reason string `json:"reason"`
	// failedAt is when the removal of the last Machine began.
	FailedAt metav1.Time `json:"failedAt"`
	// alone is true if the fault seems specific to this host, because other machines began to work
	// while this one failed. The machine then waits for its whole backoff. If false, the backoff ends
	// early when another machine of the cluster begins to work.
	// +optional
	Alone bool `json:"alone,omitempty"`
}

// Reasons of these conditions. The first reason of Replacement is ReasonRemoving.
const (
	// ReasonAgentNotArmed: the Node has no agent that is armed with spec.killIfCommands.
	ReasonAgentNotArmed = "AgentNotArmed"
	// ReasonBackingOff: the broken Machine is gone, and the next one is not created yet.
	ReasonBackingOff = "BackingOff"
	// ReasonRetrying: the backoff is over.
	ReasonRetrying = "Retrying"
	// ReasonAddressInUse is the reason of the condition AddressInUse.
	ReasonAddressInUse = "AddressInUse"
	// ReasonMachineReplaced is the reason of the event at the start of a replacement.
	ReasonMachineReplaced = "MachineReplaced"
)

// Further reasons of the condition AgentReady when it is False.
const (
	// ReasonSilent: the agent was armed, and has not reported for two minutes.
	ReasonSilent = "Silent"
	// ReasonNotTainted: the agent is not armed, and the child cluster rejected the taint for that.
	ReasonNotTainted = "NotTainted"
)
