package emergency

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/drain"
)

// forceDelay is the time after which remaining pods are deleted with grace period 0. That does not
// happen while the Node uses volumes, because a StatefulSet would start a second writer.
const forceDelay = 10 * time.Second

// deletePods deletes the Node's pods in parallel, including those bound to it since the last call.
// Until the Node is deleted, the scheduler can bind further pods to it.
func (r *Reconciler) deletePods(ctx context.Context, s *scope, c *clearing) error {
	defer c.marking.end()
	if s.steps.PodsGoneAt != nil {
		return nil
	}
	if !r.within(s.steps.ObservedAt, forceDelay) && !s.node(ctx).UsesVolumes() {
		return r.forcePods(ctx, s, !c.takesPods)
	}
	all, err := s.listPods(ctx, c.nodeWasDeleted)
	if err != nil {
		return err
	}
	var undeleted []metav1.PartialObjectMetadata
	for _, pod := range all {
		if !childcluster.PodDead(&pod) {
			c.podsAlive++
			s.known.sawPods = true
		}
		if !drain.IsEnding(&pod) {
			undeleted = append(undeleted, pod)
		}
	}
	deletion := drain.PrepareDeletion(ctx, s.child, undeleted, drain.ShortGrace, s.disruption())
	c.letNodeGoFirst(deletion.Marked)
	if err := deletion.Run(ctx); err != nil {
		return err
	}
	s.steps.PodsDeleted += int32(len(undeleted))
	if s.steps.PodsDeletedAt == nil {
		s.steps.PodsDeletedAt = r.doneAt(s, len(undeleted) == 0)
	}
	if c.podsAlive == 0 && c.nodeWasDeleted {
		s.steps.PodsGoneAt = r.doneAt(s, !s.known.sawPods)
	}
	return nil
}

// listPods is quick in the first pass, for which the Node's DELETE waits. Later passes find the pods
// that it has missed.
func (s *scope) listPods(ctx context.Context, nodeDeleted bool) ([]metav1.PartialObjectMetadata, error) {
	if s.steps.PodsDeletedAt == nil && !nodeDeleted {
		return childcluster.CachedPodsOnNode(ctx, s.child, s.steps.NodeName)
	}
	return childcluster.PodsOnNode(ctx, s.child, s.steps.NodeName)
}

// forcePods removes the Node's remaining pods from the API without waiting for a kubelet. The step
// is only complete without an error, and if last reports that no pod can follow.
func (r *Reconciler) forcePods(ctx context.Context, s *scope, last bool) error {
	all, err := childcluster.PodsOnNode(ctx, s.child, s.steps.NodeName)
	if err != nil {
		return err
	}
	s.known.sawPods = s.known.sawPods || len(all) > 0
	if err := drain.DeletePods(ctx, s.child, all, drain.NoGrace, s.disruption()); err != nil || !last {
		return err
	}
	s.steps.PodsGoneAt = r.doneAt(s, !s.known.sawPods)
	return nil
}

func (s *scope) disruption() drain.Disruption {
	if s.reclaim == nil {
		return drain.KillSwitch
	}
	return drain.Reclaimed
}
