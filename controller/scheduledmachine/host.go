package scheduledmachine

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/status"
)

// probeHost waits unless the Machine can be created or deleted now, because the host answers or is
// given up. s.host has the details afterwards.
func (r *Reconciler) probeHost(ctx context.Context, s *scope) (_ wait, err error) {
	if !s.probed {
		if s.needsHostKey() {
			err = r.identifyHost(ctx, s)
			s.recordMismatch()
		} else {
			err = r.askHost(ctx, s, false)
		}
	}
	if s.host.Waiting == "" {
		return wait{}, err
	}
	return wait{reason: v1beta1.ReasonHostAway, message: s.host.Waiting, until: s.after(hostprobe.Interval)}, err
}

// askHost probes the host and sets s.host, with the host's key if identifies is true. If the host may not be
// probed yet, the reconcile is postponed.
func (r *Reconciler) askHost(ctx context.Context, s *scope, identifies bool) (err error) {
	if err := r.awaitBackoff(s); err != nil {
		return err
	}
	hosts := r.Hosts.For(hostprobe.Routine)
	if s.state() == leaving {
		hosts = r.Hosts.For(hostprobe.Departure)
	}
	if identifies {
		s.host, err = hosts.Identify(ctx, s.sm, s.machine, s.node, s.now)
	} else {
		s.host, err = hosts.Check(ctx, s.sm, hostprobe.Loan{Machine: s.machine, Node: s.node, Outdated: !s.child.NodesAreCurrent()}, s.now)
	}
	s.probed = err == nil
	return postponeAtLimit(err)
}

// confirmSilence keeps the report of a host without SSH through an outage of the child cluster, in which
// the drain may not get as far as the probe, and the Node is unknown.
func (r *Reconciler) confirmSilence(ctx context.Context, s *scope) (wait, error) {
	if s.state() != leaving || s.condition(v1beta1.ConditionAwaitingProgress).reason != v1beta1.ReasonHostAway {
		return wait{}, nil
	}
	away, err := r.probeHost(ctx, s)
	if s.child == nil && away.message != "" && s.host.Unexplained == "" {
		s.host.Unexplained = hostprobe.LastUnexplained(s.sm, s.since(v1beta1.ConditionChildClusterReachable), s.now)
	}
	return wait{until: away.until}, err
}

// setHostAway sets or removes the condition HostAway. Its age limits how long a Machine waits for
// its host, so it is kept without a probe until the Node is Ready.
func (s *scope) setHostAway() {
	mayBeAway := !s.host.Answers && s.machine != nil && s.machine.GetDeletionTimestamp() == nil && !s.hasReadyNode()
	message := s.host.Waiting
	if message == "" && mayBeAway {
		message = s.condition(v1beta1.ConditionHostAway).message
	} else {
		s.sm.Status.HostMayWrite = s.host.MayWrite
	}
	s.setWhileTrue(v1beta1.ConditionHostAway, message != "", v1beta1.ReasonHostAway, message)
}

// showUnexplainedSilence puts hostprobe.Verdict.Unexplained into Ready, and reports whether it has done
// so. Another fault keeps its place in Ready.
func (s *scope) showUnexplainedSilence() bool {
	ready := s.condition(v1beta1.ConditionReady)
	if s.host.Unexplained == "" || s.paused() || ready.status != metav1.ConditionFalse || status.ReadyFault(&s.sm.Status) != nil {
		return false
	}
	if isSetUp(s.machine) && s.state() != leaving {
		return false // the loan continues when the host wakes up
	}
	if s.takenOut() && !isSetUp(s.machine) {
		return false // nothing runs on the previous host, and no other one waits to join
	}
	s.set(v1beta1.ConditionReady, no(ready.reason, s.host.Unexplained))
	return true
}
