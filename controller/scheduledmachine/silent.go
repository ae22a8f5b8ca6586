package scheduledmachine

import (
	"context"

	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/repair"
)

// watchSilence requeues the machine for the time at which its state becomes silent.
func watchSilence(_ context.Context, s *scope) (wait, error) {
	if s.node == nil || !s.node.Silent {
		return wait{}, nil
	}
	return wait{until: s.node.Since.Add(repair.SilenceTimeout)}, nil
}

// releaseSilentHost takes the Node out of service when package repair has decided so, if its host does
// not answer either.
func (r *Reconciler) releaseSilentHost(ctx context.Context, s *scope) (wait, error) {
	if s.decision.Action != repair.ReleasePods || !s.host.Silent {
		return wait{}, nil
	}
	s.beginShutdown() // status.shutdown records the cordon
	return wait{}, r.takeOutOfService(ctx, s)
}

// releasePods takes the Node out of service if it is silent when the machine has to leave, and waits
// for its host. A grace period or drain would have no effect without a kubelet.
func (r *Reconciler) releasePods(ctx context.Context, s *scope) (wait, error) {
	if s.node == nil || !s.node.Silent || s.clusterDeleted() {
		return wait{}, nil
	}
	away, err := r.probeHost(ctx, s)
	if !s.host.Silent {
		return wait{}, err
	}
	return away, r.takeOutOfService(ctx, s)
}

func (r *Reconciler) takeOutOfService(ctx context.Context, s *scope) error {
	if s.node.OutOfService {
		return nil
	}
	if err := r.cordon(ctx, s); err != nil {
		return err
	}
	return failure.OfChild(drain.TakeOutOfService(ctx, s.child, s.node, s.host.Off))
}
