package scheduledmachine

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

const (
	// minShared is the number of machines from which a cause can count as shared.
	minShared = 3
	// recoveryTimeout is how long a machine gets to recover after the others have.
	recoveryTimeout = 10 * time.Minute
	// trialDelay is how long an outage lasts before one machine is replaced as a trial, and
	// trialInterval the time between two trials. Some causes need new Machines, such as a new CA.
	trialDelay    = 30 * time.Minute
	trialInterval = 6 * time.Hour
)

func isShared(affected, others int) bool { return affected >= minShared && affected > others }

// detectOutage sets the condition SharedOutage. While that is present, the later steps neither
// replace the machine nor release its pods.
func (r *Reconciler) detectOutage(ctx context.Context, s *scope) (wait, error) {
	if s.child == nil {
		s.keep(v1alpha1.ConditionSharedOutage)
		return wait{}, nil
	}
	if s.works() {
		return wait{}, nil
	}
	if s.machineAge() < metrics.ArmingDelay {
		return wait{until: s.machine.GetCreationTimestamp().Add(metrics.ArmingDelay)}, nil
	}
	nodes, nodesErr := s.child.Nodes(ctx)
	peers, err := r.peers(ctx, s)
	if err := errors.Join(nodesErr, err); err != nil {
		return wait{}, err
	}
	awaited := s.since(v1alpha1.ConditionAwaitingNode)
	switch last := s.condition(v1alpha1.ConditionSharedOutage); {
	case s.unarmed() && agentconfig.RollsOut(ctx, s.child):
		s.confirm(v1alpha1.ConditionSharedOutage, v1alpha1.ReasonAgentRollout, "The Node has no armed agent while the agent's DaemonSet is being updated. "+
			"It is not replaced, so that a broken release stops at maxUnavailable: kubectl -n 5spot-system rollout undo daemonset 5spot-reclaim-agent")
	case slices.ContainsFunc(peers, func(p peer) bool { return p.works && p.failedAt.After(awaited) }):
		// A new Machine has helped another host.
	case mostNodesDown(nodes, s.lentTo(), s.now):
		if s.reached(awaited.Add(trialDelay)) && s.isNextTrial(peers) {
			break
		}
		s.confirm(v1alpha1.ConditionSharedOutage, v1alpha1.ReasonMostNodesDown, "Most lent Nodes of the cluster are not Ready or have no armed agent, "+
			"so this machine is not replaced and keeps its pods. Check the network, the child cluster's API server, and the registry of the agent's image")
	case last.status == metav1.ConditionTrue, last.status == metav1.ConditionFalse && !s.reached(s.since(v1alpha1.ConditionSharedOutage).Add(recoveryTimeout)):
		s.set(v1alpha1.ConditionSharedOutage, no(v1alpha1.ReasonRecovering, "The outage is over. The machine gets ten minutes to recover"))
		s.keep(v1alpha1.ConditionSharedOutage)
	}
	return wait{until: s.after(healthCheckInterval)}, nil
}

func (s *scope) inOutage() bool { return s.isConfirmed(v1alpha1.ConditionSharedOutage) }

// mostNodesDown reports whether most lent Nodes do not work. Nodes that have just joined do not
// count. Nor do cordoned ones: they are leaving, or their hosts were switched off one by one.
func mostNodesDown(nodes []*childcluster.Node, lentTo string, now time.Time) bool {
	var down, up int
	for _, node := range nodes {
		switch {
		case node.LentTo != lentTo || node.Unschedulable:
		case node.Ready && !node.NotArmed:
			up++
		case now.Sub(node.Created) >= time.Minute:
			down++
		}
	}
	return isShared(down, up)
}

// isNextTrial reports whether a trial is due, and this machine is the first by name whose host is up.
func (s *scope) isNextTrial(peers []peer) bool {
	return !s.predatesAgentCheck() && !slices.ContainsFunc(append(peers, peerOf(s.sm)), func(p peer) bool {
		return s.now.Sub(p.failedAt) < trialInterval || p.awaitsNode && p.name < s.sm.Name
	})
}

// peer is what the status of a ScheduledMachine shows about its health.
type peer struct {
	name string
	// works reports whether its Node is Ready and its agent armed; since is when that began.
	works bool
	since time.Time
	// awaitsNode reports whether its host is up, and its Node takes no pods.
	awaitsNode bool
	// failedAt is when its last broken Machine was removed, and triedAt when its last one was created.
	failedAt, triedAt time.Time
	// backsOff reports whether it is due, and waits for the end of a pause.
	backsOff bool
}

// peers returns the other ScheduledMachines of the child cluster.
func (r *Reconciler) peers(ctx context.Context, s *scope) ([]peer, error) {
	all, err := childcluster.MachinesOf(ctx, r.Client, childcluster.Key(s.sm))
	var peers []peer
	for _, sm := range all {
		if sm.Name != s.sm.Name {
			peers = append(peers, peerOf(sm))
		}
	}
	return peers, err
}

func peerOf(sm *v1alpha1.ScheduledMachine) peer {
	status := &sm.Status
	p := peer{name: sm.Name, awaitsNode: meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionAwaitingNode)}
	p.works = status.Phase == v1alpha1.PhaseActive && !p.awaitsNode
	for _, c := range status.Conditions {
		if (c.Type == v1alpha1.ConditionMachineReady || c.Type == v1alpha1.ConditionAgentReady) && c.LastTransitionTime.After(p.since) {
			p.since = c.LastTransitionTime.Time
		}
		p.works = p.works && (c.Type != v1alpha1.ConditionMachineReady || c.Status == metav1.ConditionTrue)
		p.backsOff = p.backsOff || c.Reason == v1alpha1.ReasonBackingOff && status.Phase == v1alpha1.PhasePending
	}
	if status.Replacement != nil && status.LastScheduledTime != nil {
		p.failedAt, p.triedAt = status.Replacement.FailedAt.Time, status.LastScheduledTime.Time
	}
	return p
}
