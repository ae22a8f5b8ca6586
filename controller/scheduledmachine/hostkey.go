package scheduledmachine

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

// needsHostKey reports whether the host may be about to get a join token. No other probe reads the key,
// so that it cannot delay the end of a loan.
func (s *scope) needsHostKey() bool {
	return s.facts().due() && (s.machine == nil || !isSetUp(s.machine) && s.machine.GetDeletionTimestamp() == nil)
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
