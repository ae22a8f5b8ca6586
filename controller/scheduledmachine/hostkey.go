package scheduledmachine

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// needsHostKey reports whether the host may be about to get a join token, or has just got one. The key
// does not affect a loan that has begun, or its end.
func (s *scope) needsHostKey() bool {
	switch {
	case !s.facts().due():
		return false
	case s.machine == nil:
		return true
	case s.machine.GetDeletionTimestamp() != nil:
		return false
	case !isSetUp(s.machine):
		return true
	}
	beingRemoved := s.isLeaving() && s.hasMismatch()
	return s.keyAtCreation().Fingerprint != "" && s.isBeforeLoan() && !beingRemoved
}

// isBeforeLoan reports whether the Node of a host that is set up has not registered, or no reconcile has
// seen it yet. k0smotron can finish a join between two probes. A restored Machine lacks its nodeRef for
// a moment, although its loan may be running.
func (s *scope) isBeforeLoan() bool {
	if s.node != nil {
		last := s.condition(v1beta1.ConditionMachineReady).reason
		return s.node.LentTo == "" && last != v1beta1.ReasonNodeReady && last != v1beta1.ReasonNodeNotReady
	}
	_, mapped := capi.NodeRef(s.machine)
	return !mapped && s.restored == nil && s.machine.GetAnnotations()[v1beta1.AdoptedAnnotation] == ""
}

// identifyHost sets s.host with the host's key. A failed exchange spares a host that is set up: it has
// the token already, and may only be busy with its join.
func (r *Reconciler) identifyHost(ctx context.Context, s *scope) error {
	err := r.askHost(ctx, s, true)
	if s.machine != nil && isSetUp(s.machine) && !s.host.Mismatch() {
		s.host.Unverified = ""
	}
	return err
}

// verifyJoin reads the key when the provider has finished and when the Node has registered, unless
// inspectHost has done so. It does not poll in between, because sshguard counts each probe.
func (r *Reconciler) verifyJoin(ctx context.Context, s *scope) (wait, error) {
	if s.probed || !s.shouldWork() || !isSetUp(s.machine) || !s.needsHostKey() {
		return wait{}, nil
	}
	last := s.condition(v1beta1.ConditionMachineReady).reason
	if wasSetUp := last == v1beta1.ReasonWaitingForNode || last == v1beta1.ReasonNotConnected; wasSetUp && s.node == nil {
		return wait{}, nil
	}
	_, err := r.probeHost(ctx, s)
	if !s.host.Answers {
		s.host, s.probed = hostprobe.Verdict{}, false // a host that is busy with its join is not away
	}
	return wait{}, err
}

// keyAtCreation returns the key that the host has proved when its Machine was created.
func (s *scope) keyAtCreation() hostprobe.Record {
	record, _ := hostprobe.ParseRecord(s.machine.GetAnnotations()[v1beta1.HostKeyAnnotation])
	return record
}

// recheckHostKey probes a host whose unfinished join was being removed, because its key may be the cause.
func (r *Reconciler) recheckHostKey(ctx context.Context, s *scope) (wait, error) {
	if s.before.Status.Phase != v1beta1.PhaseShuttingDown || s.state() != joining {
		return wait{}, nil
	}
	_, err := r.probeHost(ctx, s)
	return wait{}, err
}

// deleteMachineOfOtherHost deletes a Machine whose join has failed, if it was created for another computer
// than the one that answers now. Its join would record the wrong key.
func (r *Reconciler) deleteMachineOfOtherHost(ctx context.Context, s *scope) (wait, error) {
	before, now := s.keyAtCreation().Fingerprint, s.host.Proven.Fingerprint
	if before == "" || now == "" || before == now || s.joinFailure() == "" {
		return wait{}, nil
	}
	return wait{message: "The host has another SSH host key, so the Machine is created again"},
		capi.DeleteMachine(ctx, r.Client, key(s.sm), s.machine.GetUID())
}

// recordHostKey copies the key from a Machine whose host has joined, unless the ScheduledMachine has a
// value for its address. An error blocks nothing else.
func (r *Reconciler) recordHostKey(ctx context.Context, s *scope) (wait, error) {
	if !s.shouldWork() || !isSetUp(s.machine) {
		return wait{}, nil
	}
	joined := s.keyAtCreation()
	if joined.Address == "" {
		return wait{}, nil
	}
	if recorded, valid := hostprobe.RecordFor(s.sm, joined.Address); !valid || recorded.String() != "" || joined.Address != hostprobe.AddressOf(s.sm) {
		return wait{}, nil
	}
	if err := r.annotate(ctx, s, "recording the host key", map[string]any{v1beta1.HostKeyAnnotation: joined.String()}, nil); err != nil {
		ctrl.LoggerFrom(ctx).Info("Recording the host key failed", "reason", err.Error())
		return wait{until: s.after(faultRetryInterval)}, nil
	}
	return wait{}, nil
}
