package fleet

import (
	"cmp"
	"context"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/internal/times"
)

// renewalDelay is how long a renewal of the agent may take after an outage.
const renewalDelay = 40 * time.Second

// collect returns the facts of the machines, in their order, from the informer caches.
func (r *Reconciler) collect(ctx context.Context, child *childcluster.Connection, machines []*v1beta1.ScheduledMachine, connected time.Time) ([]repair.Machine, error) {
	all, err := child.Nodes(ctx)
	if err != nil {
		return nil, err
	}
	nodes := make(map[string]*childcluster.Node, len(all))
	for _, node := range all {
		nodes[node.Name] = node
	}
	facts := make([]repair.Machine, len(machines))
	for i, sm := range machines {
		o := observed{sm: sm, node: nodes[nodeName(sm)]}
		// A Node takes pods before Cluster API has mapped it, so one with the Machine's name counts, too.
		if node := cmp.Or(o.node, nodes[sm.Name]); agentconfig.Unarmed(sm, node) {
			o.unarmed = node
		}
		facts[i] = o.facts(connected)
	}
	return facts, nil
}

// observed is a ScheduledMachine and its Node, which is nil if it does not exist.
type observed struct {
	sm   *v1beta1.ScheduledMachine
	node *childcluster.Node
	// unarmed is the Node if it needs an armed agent, and has none.
	unarmed *childcluster.Node
}

func (o observed) facts(connected time.Time) repair.Machine {
	m := repair.Machine{Name: o.sm.Name}
	m.State, m.Since = o.state()
	if at := o.sm.Status.LastScheduledTime; at != nil {
		m.TriedAt = at.Time
	}
	if c := condition(o.sm, v1beta1.ConditionReplacement); c != nil {
		// An earlier controller or CustomResourceDefinition stores only the condition.
		last := cmp.Or(o.sm.Status.Replacement, &v1beta1.ReplacementStatus{Attempts: 1, FailedAt: c.LastTransitionTime})
		m.Attempts, m.FirstFailedAt, m.FailedAt, m.Alone = last.Attempts, c.LastTransitionTime.Time, last.FailedAt.Time, last.Alone
	}
	if c := condition(o.sm, v1beta1.ConditionSharedOutage); c != nil {
		if m.InOutage = c.Status == metav1.ConditionTrue; !m.InOutage {
			m.RecoveringSince = c.LastTransitionTime.Time
		}
	}
	if m.State == repair.Works {
		return m
	}
	m.NotBefore = connected.Add(o.renewalInterval() + renewalDelay)
	if o.node != nil {
		m.RunsPods, m.Released = o.runsPods(), o.node.OutOfService || o.node.Unschedulable
	}
	if o.unarmed != nil && o.unarmed.Ready {
		m.UnprotectedSince = agentconfig.UnarmedSince(o.sm, o.unarmed)
		m.NotBefore = times.Later(m.NotBefore, o.backSince().Add(status.ArmingDelay))
	}
	return m
}

// state returns the state and its start. The first case that applies wins.
func (o observed) state() (repair.State, time.Time) {
	phase, awaiting := o.sm.Status.Phase, condition(o.sm, v1beta1.ConditionAwaitingNode)
	replacement, hostAway := reason(o.sm, v1beta1.ConditionReplacement), condition(o.sm, v1beta1.ConditionHostAway) != nil
	switch {
	case replacement == v1beta1.ReasonRemoving && !hostAway:
		return repair.Joining, time.Time{}
	case phase != v1beta1.PhasePending && phase != v1beta1.PhaseActive:
	case o.works():
		return repair.Works, times.Later(since(o.sm, v1beta1.ConditionMachineReady), since(o.sm, v1beta1.ConditionAgentReady))
	case awaiting != nil && awaiting.Reason != v1beta1.ReasonAgentNotArmed:
		return repair.NoReadyNode, awaiting.LastTransitionTime.Time
	case awaiting != nil && o.unarmed != nil:
		return repair.NoAgent, awaiting.LastTransitionTime.Time
	case o.node != nil && o.node.Silent:
		return repair.SilentHost, o.node.Since
	case replacement == v1beta1.ReasonBackingOff:
		return repair.BacksOff, time.Time{}
	case hostAway, reason(o.sm, v1beta1.ConditionMachineReady) == v1beta1.ReasonHostRefuses, condition(o.sm, v1beta1.ConditionAddressInUse) != nil:
	default:
		return repair.Joining, time.Time{}
	}
	return repair.Absent, time.Time{}
}

func (o observed) works() bool {
	return o.node != nil && o.node.Ready && !agentconfig.Unarmed(o.sm, o.node)
}

// backSince returns when the unarmed Node became Ready. After an outage of the network, its agent reports
// a little later than its kubelet. A Node that flaps does not get that time again.
func (o observed) backSince() time.Time {
	awaiting := condition(o.sm, v1beta1.ConditionAwaitingNode)
	if awaiting != nil && awaiting.Reason == v1beta1.ReasonAgentNotArmed && awaiting.LastTransitionTime.Time.Before(o.unarmed.Since) {
		return awaiting.LastTransitionTime.Time
	}
	return o.unarmed.Since
}

// renewalInterval returns how often the agent reports. One that was armed while no controller was
// connected loses its taint only with its next report.
func (o observed) renewalInterval() time.Duration {
	var state reclaim.AgentState
	if node := cmp.Or(o.node, o.unarmed); node != nil {
		state, _ = reclaim.ParseAgentState(node.AgentState) // an invalid state is empty
	}
	return state.Interval()
}

// runsPods reports whether the Node has taken pods, and they were not released.
func (o observed) runsPods() bool {
	neverArmed := o.node.NotArmed && o.node.NotArmedSince.Sub(o.node.Created) < time.Minute
	neverReady := !o.node.Ready && o.node.Since.Sub(o.node.Created) < time.Minute
	return !neverArmed && !neverReady && !o.node.OutOfService
}

func nodeName(sm *v1beta1.ScheduledMachine) string {
	if ref := sm.Status.NodeRef; ref != nil {
		return ref.Name
	}
	return ""
}

func condition(sm *v1beta1.ScheduledMachine, kind string) *metav1.Condition {
	return meta.FindStatusCondition(sm.Status.Conditions, kind)
}

func reason(sm *v1beta1.ScheduledMachine, kind string) string {
	if c := condition(sm, kind); c != nil {
		return c.Reason
	}
	return ""
}

func since(sm *v1beta1.ScheduledMachine, kind string) time.Time {
	if c := condition(sm, kind); c != nil {
		return c.LastTransitionTime.Time
	}
	return time.Time{}
}
