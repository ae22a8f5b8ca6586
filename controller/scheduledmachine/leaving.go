package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/agentconfig"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
	"5spot.finos.org/node-reclaim/controller/repair"
	"5spot.finos.org/node-reclaim/internal/times"
)

// bootstrapLimit is how long the deletion of a Machine waits for its bootstrap data. A provider that
// never creates it must not block the deletion.
const bootstrapLimit = 10 * time.Minute

// connectLimit is how long the deletion of a Machine waits for the first connection to its cluster.
const connectLimit = time.Minute

// recordShutdown begins or continues the shutdown, and requeues it for when it is expedited.
func recordShutdown(_ context.Context, s *scope) (wait, error) {
	s.beginShutdown()
	return wait{until: s.expeditedFrom()}, nil
}

// expeditedFrom returns the time from which the shutdown has no grace period and a short drain, or
// the zero time. That applies to a replacement, to another computer than the recorded one, and if
// the agent is lost during an ordinary shutdown, which may take days.
func (s *scope) expeditedFrom() time.Time {
	switch {
	case s.replacing(), s.isOtherHostSetUp():
		return s.now
	case !s.lacksAgent():
		return time.Time{}
	}
	return agentconfig.UnarmedSince(s.sm, s.node).Add(repair.AgentTimeout)
}

// beginShutdown creates status.shutdown for this Machine if there is none. Times in the
// future, from a wrong clock or a manual edit, are corrected, because they would delay the
// shutdown. After a pause of the Cluster the timeouts start again. Otherwise they would be over,
// and the pods would be deleted without a drain.
func (s *scope) beginShutdown() {
	shutdown, now := s.sm.Status.Shutdown, times.Micro(s.now)
	if shutdown == nil || shutdown.MachineUID != s.machine.GetUID() {
		s.sm.Status.Shutdown = &v1beta1.ShutdownStatus{MachineUID: s.machine.GetUID(), StartedAt: now}
		return
	}
	if s.condition(v1beta1.ConditionShuttingDown).reason == v1beta1.ReasonPaused {
		shutdown.StartedAt, shutdown.DrainStartedAt, shutdown.DrainedAt = now, nil, nil
	}
	for _, at := range []*metav1.MicroTime{&shutdown.StartedAt, shutdown.DrainStartedAt, shutdown.DrainedAt} {
		if now.Before(at) {
			*at = now
		}
	}
}

// awaitGrace waits for gracefulShutdownTimeout, and cordons the Node, so that no pod starts that
// would be evicted minutes later. A Machine without a Node is removed without that wait.
func (r *Reconciler) awaitGrace(ctx context.Context, s *scope) (wait, error) {
	node, joined := capi.NodeRef(s.machine)
	end := s.sm.Status.Shutdown.StartedAt.Add(timeout(s.sm.Spec.GracefulShutdownTimeout))
	if !joined || s.clusterDeleted() || s.reached(s.expeditedFrom()) || s.reached(end) {
		return wait{}, nil
	}
	grace := wait{reason: v1beta1.ReasonGracePeriod, explained: true, until: end,
		message: fmt.Sprintf("The drain of Node %s begins at %s, after spec.gracefulShutdownTimeout", node, clock(end))}
	if s.node == nil {
		return grace, nil
	}
	if err := r.cordon(ctx, s); errors.Is(err, errStoring) {
		return wait{}, err
	} else if err != nil {
		grace.until = s.next(end, s.after(drainRetryInterval)) // the drain reports an error that persists
	}
	return grace, nil
}

// awaitBootstrapData delays the deletion until the Machine has bootstrap data, without which the
// provider cannot clean up.
func awaitBootstrapData(_ context.Context, s *scope) (wait, error) {
	end := s.sm.Status.Shutdown.StartedAt.Add(bootstrapLimit)
	if capi.BootstrapDataReady(s.machine) || s.reached(end) {
		return wait{}, nil
	}
	return wait{reason: v1beta1.ReasonWaitingForBootstrap, until: end, message: fmt.Sprintf(
		"Waiting for the bootstrap data of %s %s, because the provider cannot delete its %s without it. The Machine is deleted at %s in any case",
		s.sm.Spec.BootstrapSpec.Kind, s.sm.Name, s.sm.Spec.InfrastructureSpec.Kind, clock(end))}, nil
}

// awaitConnection delays the deletion until the first attempt to connect after a restart has ended.
// Without the Node, the deletion could not wait for its volumes.
func awaitConnection(_ context.Context, s *scope) (wait, error) {
	node, joined := capi.NodeRef(s.machine)
	end := s.since(v1beta1.ConditionChildClusterReachable).Add(connectLimit)
	if !joined || s.clusterDeleted() || !errors.Is(s.childErr, childcluster.ErrConnecting) || s.reached(end) {
		return wait{}, nil
	}
	return wait{reason: v1beta1.ReasonNotConnected, until: end, message: "Connecting to the child cluster to read the volumes of Node " + node}, nil
}

// awaitHost delays the deletion of the Machine until its host answers, because a host that is off
// cannot be cleaned. If the Cluster is being deleted, it does not wait. A drain that has finished is
// recorded before the wait, which would otherwise count towards nodeDrainTimeout.
func (r *Reconciler) awaitHost(ctx context.Context, s *scope) (wait, error) {
	if s.clusterDeleted() {
		return wait{}, nil
	}
	away, err := r.probeHost(ctx, s)
	drained := s.hasReadyNode() && s.drainResult() == metrics.Drained
	if away.message != "" && drained && !hasDrainEnded(&s.sm.Status) {
		s.sm.Status.Shutdown.DrainedAt = new(times.Micro(s.now))
	}
	return away, err
}

// timeout parses a timeout of the spec. The API server rejects invalid values, but older objects
// may have them; they get the default.
func timeout(t v1beta1.Timeout) time.Duration {
	d, err := time.ParseDuration(string(t))
	if err != nil {
		return 5 * time.Minute
	}
	return d
}
