package scheduledmachine

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/repair"
)

// healthCheckInterval is the interval at which a host without a Ready Node is probed.
const healthCheckInterval = 5 * time.Minute

// inspectHost reads the infrastructure object and probes the host, if the Machine should work and no
// kubelet reports for it.
func (r *Reconciler) inspectHost(ctx context.Context, s *scope) (_ wait, err error) {
	if !s.shouldWork() || s.kubeletReports() {
		return wait{}, nil
	}
	if s.infrastructure, err = capi.GetInfrastructure(ctx, r.Live, s.sm, s.machine); err != nil {
		return wait{}, err
	}
	if s.hasJustBegun() {
		return wait{until: s.machine.GetCreationTimestamp().Add(repair.JoinTimeout)}, nil
	}
	_, err = r.probeHost(ctx, s)
	return wait{until: s.after(healthCheckInterval)}, err
}

// diagnose sets what a Machine lacks whose host is up and willing.
func (r *Reconciler) diagnose(ctx context.Context, s *scope) (wait, error) {
	if !s.shouldWork() || s.works() || !s.replaceable(ctx) {
		return wait{}, nil
	}
	// A Node that flaps must not restart the timer of its agent.
	lackedAgent := s.condition(v1beta1.ConditionAwaitingNode).reason == v1beta1.ReasonAgentNotArmed
	switch {
	case s.hasReadyNode():
		s.lacks = v1beta1.ReasonAgentNotArmed
	case !r.expectsNode(ctx, s):
	case lackedAgent && s.lacksAgent():
		s.lacks = v1beta1.ReasonAgentNotArmed
	default:
		s.lacks = v1beta1.ReasonNodeNotReady
	}
	return wait{}, nil
}

// expectsNode reports whether the host is up and willing, so that its Node should become Ready.
func (r *Reconciler) expectsNode(ctx context.Context, s *scope) bool {
	_, refuses := k0smotron.JoinRefusal(s.joinFailure())
	switch {
	case s.kubeletReports():
		return true
	case refuses, s.host.Waiting != "", s.worksUnmapped(ctx):
		return false
	case s.infrastructure == nil:
		return true // no Node can follow without it
	case s.hasJustBegun() && k0smotron.GetsJoinCheck(s.sm):
		return true
	}
	_, _, overSSH := k0smotron.SSHAddress(s.infrastructure)
	provisioned, _ := capi.InfrastructureReady(s.machine)
	switch {
	case !provisioned && s.maySetUpSlowly(), !provisioned && !overSSH:
		return false // a pool may be empty, and other providers may take an hour
	case !overSSH, r.Hosts.Probe == nil:
		return s.node == nil // the host of a silent Node may be asleep, and could not be cleaned
	}
	return s.host.Answers || s.hasJustBegun()
}

// shouldWork reports whether the machine is due, and has a Machine that the controller may repair.
func (s *scope) shouldWork() bool {
	return slices.Contains([]state{joining, lent, unready, silent}, s.state()) && !s.paused()
}

// hasJustBegun reports whether a join is under way that needs no probe, because the host answered when
// the Machine was created.
func (s *scope) hasJustBegun() bool {
	return s.state() == joining && s.machineAge() < repair.JoinTimeout && s.joinFailure() == ""
}

// joinFailure returns the message of the last attempt to join, if that has failed.
func (s *scope) joinFailure() string {
	if s.infrastructure == nil || s.state() != joining || !k0smotron.GetsJoinCheck(s.sm) {
		return ""
	}
	return k0smotron.FailureMessage(s.infrastructure, s.now)
}

// replaceable reports whether the Machine can be judged and deleted. Without bootstrap data its
// deletion would never end. While it is mapped to the Node of another machine, Cluster API would
// delete that Node.
func (s *scope) replaceable(ctx context.Context) bool {
	if s.child == nil || !capi.BootstrapDataReady(s.machine) {
		return false
	}
	if s.identity.Mismatch == "" {
		return true
	}
	mapped, _ := capi.NodeRef(s.machine)
	foreign, err := s.child.Node(ctx, mapped)
	return foreign == nil && err == nil
}

func (s *scope) kubeletReports() bool { return s.node != nil && !s.node.Silent }

func (s *scope) works() bool { return s.hasReadyNode() && !s.lacksAgent() }

// lacksAgent reports whether nothing on the host protects its owner.
func (s *scope) lacksAgent() bool { return agentconfig.Unarmed(s.sm, s.node) }

// worksUnmapped reports whether the Node with the Machine's name works, although Cluster API has not
// mapped it. Any other Node can cause that by registering with the same providerID.
func (s *scope) worksUnmapped(ctx context.Context) bool {
	node, _ := s.child.Node(ctx, s.identity.Expected)
	provisioned, _ := capi.InfrastructureReady(s.machine)
	protected := len(s.sm.Spec.KillIfCommands) == 0 || s.condition(v1beta1.ConditionAgentReady).status == metav1.ConditionTrue
	return provisioned && node != nil && node.Ready && !node.NotArmed && protected
}

func (s *scope) machineAge() time.Duration { return s.now.Sub(s.machine.GetCreationTimestamp().Time) }
