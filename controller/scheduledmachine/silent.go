package scheduledmachine

import (
	"context"
	"time"

	"5spot.finos.org/node-reclaim/controller/drain"
)

const (
	// silenceDelay is how long a Node is silent before its pods are released although its schedule
	// is open. A reboot or a short outage of the network takes less.
	silenceDelay = 10 * time.Minute
	// silenceCheckInterval is the interval at which its host is probed. The kubelet's return is a
	// watch event.
	silenceCheckInterval = 5 * time.Minute
)

// watchSilence requeues the machine for the time at which its state becomes silent.
func watchSilence(_ context.Context, s *scope) (wait, error) {
	if s.node == nil || !s.node.Silent {
		return wait{}, nil
	}
	return wait{until: s.node.Since.Add(silenceDelay)}, nil
}

// checkSilentHost releases the pods of a silent Node if its host does not answer either.
func (r *Reconciler) checkSilentHost(ctx context.Context, s *scope) (wait, error) {
	_, err := r.probeHost(ctx, s)
	switch {
	case err != nil || s.host.Answers:
	case s.host.Waiting == "": // the host is given up
		return r.deleteMachine(ctx, s)
	case s.host.Silent && !s.inOutage():
		s.beginShutdown() // it records the cordon
		err = r.takeOutOfService(ctx, s)
	}
	return wait{until: s.after(silenceCheckInterval)}, err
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
	return drain.TakeOutOfService(ctx, s.child, s.node, s.host.Off)
}
