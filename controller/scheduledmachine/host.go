package scheduledmachine

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

const (
	// silenceDelay is how long a host is silent before its pods are released although its schedule
	// is open. A reboot or a short outage of the network takes less.
	silenceDelay = 10 * time.Minute
	// silenceCheckInterval is the interval at which such a host is checked. Its return is a watch
	// event of its Node.
	silenceCheckInterval = 5 * time.Minute
)

// checkHost probes the host, and sets the message of the condition HostAway.
func (r *Reconciler) checkHost(ctx context.Context, s *scope) (hostprobe.Verdict, error) {
	host, err := r.Hosts.Check(ctx, s.sm, s.machine, s.node, s.now)
	s.answers, s.away = host.Answers, host.Waiting
	return host, err
}

// mayProceed reports whether the Machine can be created or deleted now, because the host answers or
// is given up. Otherwise it requeues.
func (r *Reconciler) mayProceed(ctx context.Context, s *scope) (bool, error) {
	host, err := r.checkHost(ctx, s)
	if !host.Answers {
		s.requeueAfter(hostprobe.Interval)
	}
	return err == nil && host.Waiting == "", err
}

// mayBeAway reports whether the condition HostAway has to remain although this reconcile did not
// probe the host. Its age limits how long the Machine waits for the host.
func (s *scope) mayBeAway() bool {
	return !s.answers && s.machine != nil && s.machine.GetDeletionTimestamp() == nil && (s.node == nil || !nodeReady(s.node))
}

// awaitHost delays the deletion of the Machine until its host answers, because a host that is off
// cannot be cleaned. If the Cluster is being deleted, it does not wait.
func (r *Reconciler) awaitHost(ctx context.Context, s *scope) (bool, error) {
	if s.clusterLeaves() {
		return true, nil
	}
	ok, err := r.mayProceed(ctx, s)
	if err == nil && !ok {
		s.wait(v1alpha1.ReasonHostAway, "%s", s.away)
	}
	return ok, err
}

// releasePods takes the Node out of service if its host is silent when the schedule closes. A grace
// period or drain would have no effect without a kubelet. The step is complete when the kubelet
// reports or there is no Node.
func (r *Reconciler) releasePods(ctx context.Context, s *scope) (bool, error) {
	if s.node == nil || !drain.IsSilent(s.node) || s.clusterLeaves() {
		return true, nil
	}
	host, err := r.checkHost(ctx, s)
	if !host.Silent {
		return err == nil, err
	}
	s.requeueAfter(hostprobe.Interval)
	s.wait(v1alpha1.ReasonHostAway, "%s", s.away)
	return false, r.takeOutOfService(ctx, s, host)
}

// isOutOfTouch reports whether the Node has been silent for silenceDelay, or has not been Ready
// since it was taken out of service.
func (s *scope) isOutOfTouch() bool {
	if s.node == nil || nodeReady(s.node) {
		return false
	}
	since, silent := drain.SilentSince(s.node)
	return drain.IsOutOfService(s.node) || silent && s.over(since.Add(silenceDelay))
}

// awaitSilentHost releases the pods of a silent host while its schedule is open.
func (r *Reconciler) awaitSilentHost(ctx context.Context, s *scope) error {
	s.requeueAfter(silenceCheckInterval)
	host, err := r.checkHost(ctx, s)
	switch {
	case err != nil || host.Answers:
	case host.Waiting == "": // the host is given up
		_, err = r.deleteMachine(ctx, s)
	case host.Silent:
		s.beginShutdown() // it records the cordon
		err = r.takeOutOfService(ctx, s, host)
	}
	return err
}

func (r *Reconciler) takeOutOfService(ctx context.Context, s *scope, host hostprobe.Verdict) error {
	if drain.IsOutOfService(s.node) {
		return nil
	}
	if err := r.cordon(ctx, s); err != nil {
		return err
	}
	return drain.TakeOutOfService(ctx, s.child, s.node, host.Off)
}

// returnRestoredNode returns a Node to service whose status.shutdown was lost in a restore.
func (s *scope) returnRestoredNode(ctx context.Context) error {
	if s.node == nil || !drain.IsOutOfService(s.node) {
		return nil
	}
	live := &corev1.Node{} // the informer cache may lag behind an ordinary return
	err := s.child.Do(ctx, func(ctx context.Context) error {
		return s.child.Client.Get(ctx, client.ObjectKeyFromObject(s.node), live)
	})
	if err != nil || !drain.IsOutOfService(live) {
		return client.IgnoreNotFound(err)
	}
	return drain.ReturnToService(ctx, s.child, s.node, false)
}
