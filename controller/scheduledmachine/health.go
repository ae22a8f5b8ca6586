package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

const (
	// nodeTimeout is how long a Machine whose host is up may be without a Ready Node.
	nodeTimeout = 15 * time.Minute
	// agentTimeout is how long a Node may be without an armed agent.
	agentTimeout = 10 * time.Minute
	// healthCheckInterval is the interval at which a host without a Ready Node is probed.
	healthCheckInterval = 5 * time.Minute
	// setUpTimeout is how long the commands of a join may run before nodeTimeout begins. They may
	// install drivers, or download k0s over a slow link.
	setUpTimeout = time.Hour
	// startDelay is how long a new leader replaces nothing. An agent that was armed while no
	// controller ran loses its taint only with its next renewal.
	startDelay = 90 * time.Second
)

// Parts of the message of the condition Replacement.
const (
	causePrefix = "The machine had no "
	armedAgent  = "armed agent"
)

// checkHealth sets the condition AwaitingNode, and begins to replace the Machine when that has
// lasted too long. The condition is the timer, so a restart of the controller does not reset it.
func (r *Reconciler) checkHealth(ctx context.Context, s *scope) error {
	r.started.CompareAndSwap(nil, new(s.now))
	if s.lent() && errors.Is(s.childErr, childcluster.ErrConnecting) {
		return nil
	}
	reason, err := r.diagnose(ctx, s)
	if err != nil {
		return err
	}
	if reason != s.condition(v1alpha1.ConditionAwaitingNode).reason {
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionAwaitingNode)
	}
	if reason == "" {
		return nil
	}
	if reason == v1alpha1.ReasonAgentNotArmed && s.predatesAgentCheck() {
		s.set(v1alpha1.ConditionAwaitingNode, yes(reason, "The machine has no armed agent, so it takes no new pods. It stays, because it joined before the upgrade"))
		return nil
	}
	limit, missing, remedy := s.describeHealth(reason)
	end := s.since(v1alpha1.ConditionAwaitingNode).Add(limit)
	if !s.over(end) || !s.over(r.started.Load().Add(startDelay)) {
		s.set(v1alpha1.ConditionAwaitingNode, yes(reason, fmt.Sprintf(
			"The machine has no %s, so it takes no new pods, and is replaced at %s if that lasts", missing, clock(end))))
		return nil
	}
	return r.beginReplacement(ctx, s, reason, fmt.Sprintf(causePrefix+"%s for %.0f minutes", missing, limit.Minutes()), remedy)
}

func (s *scope) describeHealth(reason string) (limit time.Duration, missing, remedy string) {
	if reason == v1alpha1.ReasonAgentNotArmed {
		return agentTimeout, armedAgent, s.condition(v1alpha1.ConditionAgentReady).message
	}
	return nodeTimeout, "Ready Node", "Read `journalctl -u k0sworker` on the host, and the provider's log. Last state: " + s.machineReady().message
}

// diagnose returns the reason of the condition AwaitingNode. It returns "" if the machine works, or
// if a new Machine would not help.
func (r *Reconciler) diagnose(ctx context.Context, s *scope) (string, error) {
	if !s.replaceable() || s.works() {
		return "", nil
	}
	if s.hasReadyNode() {
		return v1alpha1.ReasonAgentNotArmed, nil
	}
	s.requeueAfter(healthCheckInterval)
	if expected, err := r.expectsNode(ctx, s); err != nil || !expected {
		return "", err
	}
	if s.unarmed() && !s.predatesAgentCheck() && s.condition(v1alpha1.ConditionAwaitingNode).reason == v1alpha1.ReasonAgentNotArmed {
		return v1alpha1.ReasonAgentNotArmed, nil // a Node that flaps must not restart this timer
	}
	return v1alpha1.ReasonNodeNotReady, nil
}

// lent reports whether the Machine exists and is meant to stay.
func (s *scope) lent() bool {
	return s.machine != nil && s.machine.GetDeletionTimestamp() == nil && s.wanted()
}

// replaceable reports whether the Machine can be judged and deleted. Without bootstrap data its
// deletion would never end. With a Node of another machine, Cluster API would delete that Node.
func (s *scope) replaceable() bool {
	return s.lent() && !s.finished && s.fault == nil && !s.paused() && s.child != nil && s.refusal == "" &&
		capi.BootstrapDataReady(s.machine) && s.condition(v1alpha1.ConditionNodeIdentityMismatch).status != metav1.ConditionTrue
}

func (s *scope) hasReadyNode() bool { return s.node != nil && nodeReady(s.node) }

func (s *scope) works() bool { return s.hasReadyNode() && !s.unarmed() }

func (s *scope) unarmed() bool {
	check, _ := s.sm.AgentCheck()
	return check != v1alpha1.AgentCheckOff && s.node != nil &&
		(agentconfig.Tainted(s.node) || s.condition(v1alpha1.ConditionAgentReady).reason == v1alpha1.ReasonNotTainted)
}

// predatesAgentCheck reports whether an earlier version created the Machine, and no agent has
// reported on its Node. The shell tool may protect the owner, so the pods that run are kept.
func (s *scope) predatesAgentCheck() bool {
	_, recent := s.machine.GetAnnotations()[v1alpha1.AddressAnnotation]
	check, _ := s.sm.AgentCheck()
	return !recent && check == v1alpha1.AgentCheckAuto && s.node.Annotations[reclaim.AnnotationAgentState] == ""
}

// worksUnmapped reports whether the Node with the Machine's name works, although Cluster API has not
// mapped it. Any other Node can cause that by registering with the same providerID.
func (s *scope) worksUnmapped(ctx context.Context) bool {
	node := &corev1.Node{}
	provisioned, _ := capi.InfrastructureReady(s.machine)
	return provisioned && s.joining() && !capi.KeepsHostname(s.sm, s.machine) &&
		s.child.Reader.Get(ctx, client.ObjectKey{Name: s.sm.Name}, node) == nil && nodeReady(node) && !agentconfig.Tainted(node) &&
		(len(s.sm.Spec.KillIfCommands) == 0 || s.condition(v1alpha1.ConditionAgentReady).status == metav1.ConditionTrue)
}

// expectsNode reports whether the host is up, so that its Node should become Ready.
func (r *Reconciler) expectsNode(ctx context.Context, s *scope) (bool, error) {
	switch {
	case s.node != nil && !drain.IsSilent(s.node):
		return true, nil
	case s.away != "" || s.worksUnmapped(ctx):
		return false, nil
	case capi.AsksHost(s.sm) && s.joining() && s.machineAge() < healthCheckInterval:
		return true, nil // it answered when the Machine was created
	}
	return r.hostIsSetUp(ctx, s)
}

// hostIsSetUp is expectsNode for a host whose kubelet does not report.
func (r *Reconciler) hostIsSetUp(ctx context.Context, s *scope) (bool, error) {
	object, err := r.readInfrastructure(ctx, s)
	if err != nil || object == nil {
		return err == nil, err // no Node can follow without the infrastructure object
	}
	_, _, overSSH := capi.SSHAddress(object)
	busy := capi.FailureMessage(object) == "" && s.machineAge() < setUpTimeout
	if provisioned, _ := capi.InfrastructureReady(s.machine); !provisioned && (!overSSH || busy) {
		return false, nil // a pool may be empty, and other providers may take an hour
	}
	if !overSSH || r.Hosts.Probe == nil {
		return s.node == nil, nil // the host of a silent Node may be asleep, and could not be cleaned
	}
	if s.answers {
		return true, nil
	}
	host, err := r.Hosts.Check(ctx, s.sm, s.machine, s.node, s.now)
	return host.Answers, err
}

func (s *scope) machineAge() time.Duration { return s.now.Sub(s.machine.GetCreationTimestamp().Time) }

// since returns when a condition got its status, or the current time if it is not set.
func (s *scope) since(kind string) time.Time {
	if c := meta.FindStatusCondition(s.sm.Status.Conditions, kind); c != nil {
		return c.LastTransitionTime.Time
	}
	return s.now.Truncate(time.Second) // the precision of the API server
}

// active reports whether the Node is Ready, or was when its cluster became unreachable.
func (s *scope) active() bool {
	return s.hasReadyNode() || s.child == nil && s.sm.Status.NodeRef != nil && s.before.Status.Phase == v1alpha1.PhaseActive
}

// unarmedMessage returns the message of the phase Active while the agent is overdue, or "".
func (s *scope) unarmedMessage() string {
	c := s.condition(v1alpha1.ConditionAwaitingNode)
	if c.reason != v1alpha1.ReasonAgentNotArmed || !s.over(s.since(v1alpha1.ConditionAwaitingNode).Add(metrics.ArmingDelay)) {
		return ""
	}
	return short(c.message + ". " + s.condition(v1alpha1.ConditionAgentReady).message)
}

// flaps reports whether the phase changes only because the Node's readiness has changed again
// within nodeTimeout. An event for each such change would displace all others.
func (s *scope) flaps() bool {
	was, is := s.before.Status.Phase, s.sm.Status.Phase
	last := meta.FindStatusCondition(s.before.Status.Conditions, v1alpha1.ConditionMachineReady)
	return (was == v1alpha1.PhaseActive && is == v1alpha1.PhasePending || was == v1alpha1.PhasePending && is == v1alpha1.PhaseActive) &&
		s.node != nil && s.before.Status.NodeRef != nil && last != nil &&
		s.now.Sub(last.LastTransitionTime.Time) < min(nodeTimeout, s.machineAge()-time.Second)
}
