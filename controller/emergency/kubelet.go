package emergency

// A removal waits for the kubelet to kill the pods, for at most PodKillWait, only if no clean-up of the
// host kills them at once:
//
//   - If the clean-up does not kill pods, as with a user's own commands, deleteMachine keeps the
//     Machine, because the clean-up would stop the kubelet too early.
//   - With a kubelet older than 1.37, awaitKubelet keeps both the Node and the Machine. It also does so
//     if a deletion hook, or a Cluster that is paused or missing, delays the clean-up.
//
// With a user's own commands, there is no wait either if the agent has the guard kill the pods.

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// awaitKubelet keeps the Node while its kubelet has to kill the pods, because no clean-up of the
// host does that now. Without its Node, kubelet 1.34 takes several times as long to kill them.
// Kubelet 1.37 does not need its Node.
func (r *Reconciler) awaitKubelet(ctx context.Context, s *scope) (time.Duration, error) {
	node := s.node(ctx)
	if node == nil || !r.within(s.steps.ObservedAt, r.PodKillWait) {
		return 0, nil
	}
	kubelet, err := version.ParseGeneric(node.KubeletVersion)
	stalls := err == nil && kubelet.LessThan(version.MajorMinor(1, 37))
	if !stalls || r.hostKillsPods(ctx, s) || !r.kubeletNeedsTime(s) {
		return 0, nil
	}
	if s.clearing.endHeadStartAndWait() != nil || s.clearing.podsAlive > 0 {
		return pollInterval, nil
	}
	return 0, nil
}

// hostKillsPods reports whether the deletion of Node and Machine kills the processes of the pods at once.
func (r *Reconciler) hostKillsPods(ctx context.Context, s *scope) bool {
	machine, _ := r.recordedMachine(ctx, s)
	cluster, _ := capi.GetCluster(ctx, r.Client, s.sm)
	return s.needsNoKubelet(machine) && !capi.HasDeletionHook(machine) && cluster != nil && !capi.Paused(cluster)
}

// needsNoKubelet reports whether the clean-up or the guard kills the pods. machine may be nil.
func (s *scope) needsNoKubelet(machine *unstructured.Unstructured) bool {
	if machine == nil {
		return false
	}
	guardKillsPods := s.agentListens && k0smotron.GuardTakesDeletions(machine)
	return guardKillsPods || k0smotron.CleanUpKillsPods(machine)
}

// agentReportsDeletion reports whether the Node has an agent that passes its deletion on to the
// guard. The agent does that only after a request, and the shell tool never does.
func (s *scope) agentReportsDeletion(ctx context.Context) bool {
	node := s.node(ctx)
	if s.reclaim == nil || node == nil || node.NotArmed {
		return false
	}
	agent, err := reclaim.ParseAgentState(node.AgentState)
	return err == nil && agent.Version != "reclaim-on-match.sh"
}

// kubeletNeedsTime reports whether the requests of the clearing have ended and the kubelet still needs
// time to kill the pods. It ends the head start, and blocks until these requests have ended, for at
// most podDeleteTimeout.
func (r *Reconciler) kubeletNeedsTime(s *scope) bool {
	if !s.onChild() {
		return false
	}
	answered := make(chan error, 1)
	go func() { answered <- s.clearing.endHeadStartAndWait() }()
	select {
	case <-answered: // removeUrgently returns the error
	case <-time.After(time.Until(s.clearing.deadline)):
		return false
	}
	limit := r.PodKillWait
	if s.steps.PodsDeletedAt == nil {
		limit = min(limit, podDeleteTimeout)
	}
	return s.steps.PodsGoneAt == nil && r.within(s.steps.ObservedAt, limit)
}
