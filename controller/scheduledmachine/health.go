package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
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
	// renewalDelay is how long a renewal of the agent may take after an outage.
	renewalDelay = 40 * time.Second
)

// checkHealth sets the condition AwaitingNode, and begins to replace the Machine when that has
// lasted too long. The condition is the timer, so a restart of the controller does not reset it.
func (r *Reconciler) checkHealth(ctx context.Context, s *scope) (wait, error) {
	if errors.Is(s.childErr, childcluster.ErrConnecting) {
		s.keep(v1alpha1.ConditionAwaitingNode)
		return wait{}, nil
	}
	if s.works() || !s.replaceable(ctx) {
		return wait{}, nil
	}
	var probe time.Time
	if !s.hasReadyNode() {
		probe = s.after(healthCheckInterval)
	}
	reason, err := r.diagnose(ctx, s)
	if err != nil || reason == "" {
		return wait{until: probe}, err
	}
	if reason != s.condition(v1alpha1.ConditionAwaitingNode).reason {
		meta.RemoveStatusCondition(&s.sm.Status.Conditions, v1alpha1.ConditionAwaitingNode) // the timer begins again
	}
	result, err := r.replaceWhenDue(ctx, s, reason)
	result.until = s.next(result.until, probe)
	return result, err
}

// replaceWhenDue sets the message of the condition AwaitingNode, or begins the replacement.
func (r *Reconciler) replaceWhenDue(ctx context.Context, s *scope, reason string) (wait, error) {
	limit, missing, remedy := nodeTimeout, "Ready Node", "Read `journalctl -u k0sworker` on the host, and the provider's log. Last state: "+s.machineReady().message
	unarmed := reason == v1alpha1.ReasonAgentNotArmed
	if unarmed {
		limit, missing, remedy = agentTimeout, "armed agent", s.condition(v1alpha1.ConditionAgentReady).message
	}
	stays := func(why string, until time.Time) (wait, error) {
		s.confirm(v1alpha1.ConditionAwaitingNode, reason, "The machine has no "+missing+", so it takes no new pods"+why)
		return wait{until: until}, nil
	}
	since := s.since(v1alpha1.ConditionAwaitingNode)
	switch until := s.next(since.Add(limit), r.started.Load().Add(s.startDelay())); {
	case unarmed && s.predatesAgentCheck():
		return stays(". It stays, because it joined before the upgrade", time.Time{})
	case s.inOutage() && s.condition(v1alpha1.ConditionSharedOutage).reason == v1alpha1.ReasonAgentRollout && s.hasReadyNode() && until.IsZero():
		// The guard needs the broken release to see the owner's programs.
		if err := drain.DeleteAllPods(ctx, s.child, s.node, drain.AgentNotArmed); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Deleting the pods of a Node without an agent failed")
		}
		return stays(", and its pods were deleted. It stays, because of the condition "+v1alpha1.ConditionSharedOutage, time.Time{})
	case s.inOutage():
		return stays(". It stays, because of the condition "+v1alpha1.ConditionSharedOutage, until)
	case !until.IsZero():
		return stays(", and is replaced at "+clock(since.Add(limit))+" if that lasts", until)
	case s.node != nil && !s.node.Silent && !s.reached(since.Add(setUpTimeout)) && agentconfig.Installs(ctx, s.child, s.node.Name, s.now):
		return stays(". It stays for up to an hour, because the agent's image is being pulled", s.after(time.Minute))
	}
	return r.beginReplacement(ctx, s, reason, fmt.Sprintf("The machine had no %s for %.0f minutes", missing, limit.Minutes()), remedy)
}

// startDelay returns how long a new leader replaces nothing. An agent that was armed while no
// controller ran loses its taint only with its next renewal.
func (s *scope) startDelay() time.Duration {
	var state reclaim.AgentState
	if s.node != nil {
		state, _ = reclaim.ParseAgentState(s.node.AgentState) // an invalid state is empty
	}
	return state.Interval() + renewalDelay
}

// diagnose returns the reason of the condition AwaitingNode. It returns "" if a new Machine would
// not help.
func (r *Reconciler) diagnose(ctx context.Context, s *scope) (string, error) {
	if s.hasReadyNode() {
		return v1alpha1.ReasonAgentNotArmed, nil
	}
	if expected, err := r.expectsNode(ctx, s); err != nil || !expected {
		return "", err
	}
	if s.unarmed() && !s.predatesAgentCheck() && s.condition(v1alpha1.ConditionAwaitingNode).reason == v1alpha1.ReasonAgentNotArmed {
		return v1alpha1.ReasonAgentNotArmed, nil // a Node that flaps must not restart this timer
	}
	return v1alpha1.ReasonNodeNotReady, nil
}

// replaceable reports whether the Machine can be judged and deleted. Without bootstrap data its
// deletion would never end. While it is mapped to the Node of another machine, Cluster API would
// delete that Node.
func (s *scope) replaceable(ctx context.Context) bool {
	if s.child == nil || !capi.BootstrapDataReady(s.machine) {
		return false
	}
	mapped, _ := capi.NodeRef(s.machine)
	foreign, err := s.child.Node(ctx, mapped)
	return s.identity.Mismatch == "" || foreign == nil && err == nil
}

func (s *scope) works() bool { return s.hasReadyNode() && !s.unarmed() }

func (s *scope) unarmed() bool {
	check, _ := s.sm.AgentCheck()
	return check != v1alpha1.AgentCheckOff && s.node != nil &&
		(s.node.NotArmed || s.condition(v1alpha1.ConditionAgentReady).reason == v1alpha1.ReasonNotTainted)
}

// predatesAgentCheck reports whether an earlier version created the Machine, and no agent has
// reported on its Node. The shell tool may protect the owner, so the pods that run are kept.
func (s *scope) predatesAgentCheck() bool {
	_, recent := s.machine.GetAnnotations()[v1alpha1.AddressAnnotation]
	check, _ := s.sm.AgentCheck()
	return !recent && s.node != nil && check == v1alpha1.AgentCheckAuto && s.node.AgentState == ""
}

// worksUnmapped reports whether the Node with the Machine's name works, although Cluster API has not
// mapped it. Any other Node can cause that by registering with the same providerID.
func (s *scope) worksUnmapped(ctx context.Context) bool {
	node, _ := s.child.Node(ctx, s.identity.Expected)
	provisioned, _ := capi.InfrastructureReady(s.machine)
	return provisioned && node != nil && node.Ready && !node.NotArmed &&
		(len(s.sm.Spec.KillIfCommands) == 0 || s.condition(v1alpha1.ConditionAgentReady).status == metav1.ConditionTrue)
}

// expectsNode reports whether the host is up, so that its Node should become Ready.
func (r *Reconciler) expectsNode(ctx context.Context, s *scope) (bool, error) {
	switch {
	case s.node != nil && !s.node.Silent:
		return true, nil
	case s.host.Waiting != "" || s.worksUnmapped(ctx):
		return false, nil
	case k0smotron.GetsJoinCheck(s.sm) && s.state() == joining && s.machineAge() < healthCheckInterval:
		return true, nil // it answered when the Machine was created
	}
	return r.hostIsSetUp(ctx, s)
}

// hostIsSetUp is expectsNode for a host whose kubelet does not report.
func (r *Reconciler) hostIsSetUp(ctx context.Context, s *scope) (bool, error) {
	object, err := capi.GetInfrastructure(ctx, r.Live, s.sm, s.machine)
	if err != nil || object == nil {
		return err == nil, err // no Node can follow without the infrastructure object
	}
	_, _, overSSH := k0smotron.SSHAddress(object)
	busy := k0smotron.FailureMessage(object) == "" && s.machineAge() < setUpTimeout
	if provisioned, _ := capi.InfrastructureReady(s.machine); !provisioned && (!overSSH || busy) {
		return false, nil // a pool may be empty, and other providers may take an hour
	}
	if !overSSH || r.Hosts.Probe == nil {
		return s.node == nil, nil // the host of a silent Node may be asleep, and could not be cleaned
	}
	if s.host.Answers {
		return true, nil
	}
	host, err := r.Hosts.Check(ctx, s.sm, s.machine, s.node, s.now)
	return host.Answers, err
}

func (s *scope) machineAge() time.Duration { return s.now.Sub(s.machine.GetCreationTimestamp().Time) }
