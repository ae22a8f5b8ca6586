package agentconfig

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Unarmed reports whether a Node has, or should have, the taint for a missing agent. node may be nil.
func Unarmed(sm *v1beta1.ScheduledMachine, node *childcluster.Node) bool {
	if check, _ := sm.AgentCheck(); check == v1beta1.AgentCheckOff || node == nil {
		return false
	}
	ready := meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady)
	taintRejected := ready != nil && ready.Reason == v1beta1.ReasonNotTainted
	return node.NotArmed || taintRejected
}

// UnarmedSince returns when Unarmed became true. It must be true.
func UnarmedSince(sm *v1beta1.ScheduledMachine, node *childcluster.Node) time.Time {
	if node.NotArmed {
		return cmp.Or(node.NotArmedSince, node.Created)
	}
	return meta.FindStatusCondition(sm.Status.Conditions, v1beta1.ConditionAgentReady).LastTransitionTime.Time
}
