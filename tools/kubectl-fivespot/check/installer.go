package check

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// missingInstaller returns what it means for the machines of a cluster that the agent's DaemonSet does
// not exist. A host may run the shell tool or its own agent, which only shows while it is lent.
func missingInstaller(machines []*machine) []Finding {
	needAgent := slices.DeleteFunc(slices.Clone(machines), func(sm *machine) bool {
		required, _ := sm.AgentCheck()
		return required == v1beta1.AgentCheckOff
	})
	switch {
	case slices.ContainsFunc(needAgent, awaitsAgent):
		return failure("the agent's DaemonSet is missing and no agent has reported, so machines take no pods", installChild)
	case len(needAgent) == 0, slices.ContainsFunc(needAgent, func(sm *machine) bool { return sm.Status.NodeRef == nil }):
		return warning("the agent's DaemonSet is not installed", installChild)
	}
	return nil
}

// awaitsAgent reports whether nothing has reported on the machine's Node, or its last Node was removed
// for the lack of an agent.
func awaitsAgent(sm *machine) bool {
	if sm.Status.NodeRef == nil {
		return sm.Status.Replacement != nil && sm.Status.Replacement.Reason == v1beta1.ReasonAgentNotArmed
	}
	agent := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
	return agent == nil || agent.Reason == v1beta1.ReasonInstalling
}
