package emergency

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
	"5spot.finos.org/node-reclaim/controller/failure"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
)

const (
	// freshRequest is the age up to which a request proves that its host is up. After the host has
	// slept, its kubelet reports later than its agent.
	freshRequest = time.Minute
	// connectTimeout is how long the deletes wait for a child cluster after a restart.
	connectTimeout = 2 * time.Second
	// pollInterval is the interval at which the remaining pods and volumes are checked.
	pollInterval = 250 * time.Millisecond
	// machinePollInterval is the interval at which the Machine is checked, in case its watch event is
	// lost.
	machinePollInterval = 10 * time.Second
)

// step returns 0 if it is complete, and otherwise the time after which to run it again.
type step func(context.Context, *scope) (time.Duration, error)

// await runs steps up to the first one that is not complete.
func await(ctx context.Context, s *scope, steps ...step) (time.Duration, error) {
	for _, run := range steps {
		wait, err := run(ctx, s)
		if err != nil {
			return 0, err
		}
		if wait > 0 {
			return wait, nil
		}
	}
	return 0, nil
}

// awaitHost waits for a host that does not answer. The Machine and the cordoned Node are kept until
// then: without the Machine the host would not be cleaned, and without the cordon pods would start
// at its next boot.
func (r *Reconciler) awaitHost(ctx context.Context, s *scope) (time.Duration, error) {
	if r.within(s.known.hostUpAt, reclaim.VolumeTimeout+time.Second) {
		return 0, nil // the next steps poll, and must not cause a probe each time
	}
	node := s.node(ctx)
	host, err := r.checkHost(ctx, s, node)
	if limit, ok := errors.AsType[*hostprobe.LimitError](err); ok {
		return limit.Delay, nil
	}
	if err != nil {
		return 0, err
	}
	if host.Waiting == "" {
		s.known.hostUpAt = *r.now()
		if s.known.hostBackAt.IsZero() && meta.IsStatusConditionTrue(s.sm.Status.Conditions, v1beta1.ConditionHostAway) {
			s.known.hostBackAt = s.known.hostUpAt
		}
		return 0, nil
	}
	if host.Silent && !node.OutOfService {
		err = failure.OfChild(ignoreGone(drain.TakeOutOfService(ctx, s.child, node, host.Off)))
	}
	holdup := capi.Holdup{Reason: v1beta1.ReasonHostAway, Message: host.Waiting, Stuck: true}
	return hostprobe.Interval, errors.Join(err, r.storeHoldup(ctx, s, holdup, host.MayWrite), r.storeUnexplained(ctx, s, host.Unexplained))
}

// checkHost probes the host, unless its request or its kubelet proves that it is up.
func (r *Reconciler) checkHost(ctx context.Context, s *scope, node *childcluster.Node) (hostprobe.Verdict, error) {
	kubeletReports := node != nil && !node.Silent
	provenUp := func() bool { return kubeletReports || r.within(s.reclaim.RequestedAt, freshRequest) }
	if s.reclaim != nil && provenUp() {
		return hostprobe.Verdict{}, nil
	}
	machine, err := r.ownMachine(ctx, s.sm)
	if machine == nil || machine.GetDeletionTimestamp() != nil {
		return hostprobe.Verdict{}, err
	}
	sm := s.sm
	if sm.Status.HostMayWrite && s.isNodeDeleted(ctx) {
		sm = sm.DeepCopy() // storeHoldup compares the result with the stored value
		sm.Status.HostMayWrite = false
	}
	outdated := s.reclaim == nil && !s.child.NodesAreCurrent() // the owner does not wait for the child cluster
	return r.Hosts.For(hostprobe.Emergency).Check(ctx, sm, hostprobe.Loan{Machine: machine, Node: node, Outdated: outdated}, r.Now())
}

// awaitConnection waits for the first attempt to connect after a restart. Without the child cluster,
// no pod gets its condition, and no volume is known or unmounted.
func (r *Reconciler) awaitConnection(_ context.Context, s *scope) (time.Duration, error) {
	if s.steps.NodeName == "" || !errors.Is(s.childErr, childcluster.ErrConnecting) {
		return 0, nil
	}
	if s.known.connectingAt.IsZero() {
		s.known.connectingAt = *r.now()
	}
	if r.within(s.known.connectingAt, connectTimeout) {
		return pollInterval, nil
	}
	return 0, nil
}

// awaitVolumes waits until the kubelet has unmounted the volumes of the deleted pods. Without Node
// and kubelet, the attach/detach controller would block them for six minutes. A lost connection
// ends the wait only if the pods are not deleted, because then only the host can end them.
func (r *Reconciler) awaitVolumes(ctx context.Context, s *scope) (time.Duration, error) {
	if s.child != nil {
		s.known.usesVolumes = s.node(ctx).UsesVolumes()
	} else if s.steps.PodsDeletedAt == nil {
		return 0, nil
	}
	mayStillUnmount := r.within(s.steps.ObservedAt, reclaim.VolumeTimeout) || r.within(s.known.hostBackAt, reclaim.VolumeTimeout)
	if s.known.usesVolumes && mayStillUnmount {
		return pollInterval, nil
	}
	return 0, nil
}

// markPodsNotReady takes the pods that end with the Node, such as those of DaemonSets, out of their
// Services. It tries once. An error is only logged, because these pods are deleted after the Machine.
func markPodsNotReady(ctx context.Context, s *scope) (time.Duration, error) {
	deleted := s.steps.NodeDeletedAt != nil && s.steps.MachineDeletedAt != nil
	if !deleted || !s.onChild() || s.known.triedNotReady {
		return 0, nil
	}
	s.known.triedNotReady = true
	node := &childcluster.Node{Name: s.steps.NodeName, UID: s.steps.NodeUID}
	if err := drain.MarkNotReady(ctx, s.child, node, s.disruption()); err != nil {
		ctrl.LoggerFrom(ctx).Info("Marking the pods of a deleted Node as not Ready failed", "node", node.Name, "reason", err.Error())
	}
	return 0, nil
}

// awaitEvents is complete when the events of the removal are stored.
func (r *Reconciler) awaitEvents(ctx context.Context, s *scope) (time.Duration, error) {
	machine, err := r.recordedMachine(ctx, s)
	if err != nil {
		return 0, err
	}
	return 0, r.report(ctx, s, machine)
}

// awaitPods waits until the pods have ended. When the Machine is gone, no kubelet reports that any
// more.
func (r *Reconciler) awaitPods(ctx context.Context, s *scope) (time.Duration, error) {
	if s.steps.PodsGoneAt != nil || !s.onChild() {
		return 0, nil
	}
	if machine, err := r.recordedMachine(ctx, s); err != nil || machine != nil {
		return pollInterval, err
	}
	if err := r.forcePods(ctx, s, true); err != nil && !r.completesDespite(ctx, s, err) {
		return 0, failure.OfChild(err)
	}
	return 0, nil
}

// awaitMachine waits until the Machine is gone, and reports a deletion that only a user can unblock.
func (r *Reconciler) awaitMachine(ctx context.Context, s *scope) (time.Duration, error) {
	machine, err := r.recordedMachine(ctx, s)
	if machine == nil {
		return 0, err
	}
	if machine.GetDeletionTimestamp() == nil {
		return machinePollInterval, nil // the cache lags behind the DELETE
	}
	if waiting := meta.FindStatusCondition(s.sm.Status.Conditions, v1beta1.ConditionShuttingDown); waiting != nil && waiting.Reason == v1beta1.ReasonPaused {
		r.releaseHost(ctx, s, machine) // Cluster API may not notice that the Cluster is resumed before its next resync, up to ten minutes later
	}
	cluster, err := capi.GetCluster(ctx, r.Client, s.sm)
	if err != nil {
		return 0, err
	}
	infrastructure, err := capi.GetStuckInfrastructure(ctx, r.Live, s.sm, machine, r.Now())
	if err != nil {
		return 0, err
	}
	return machinePollInterval, r.storeHoldup(ctx, s, capi.ExplainDeletion(s.sm, machine, cluster, infrastructure), false)
}
