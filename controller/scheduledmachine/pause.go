package scheduledmachine

import (
	"context"
	"fmt"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// awaitResume returns a step that waits while the machine is paused. consequence is for its message.
func awaitResume(consequence string) step {
	return func(_ context.Context, s *scope) (wait, error) {
		if !s.paused() {
			return wait{}, nil
		}
		return wait{reason: v1beta1.ReasonPaused, message: s.pausedMessage(consequence)}, nil
	}
}

// paused reports whether the Cluster is paused or the ScheduledMachine has the annotation that
// pauses objects of Cluster API. The controller then changes neither Machine nor Node, except in an
// emergency removal. A Node without an agent still loses its pods.
func (s *scope) paused() bool {
	clusterPaused := s.cluster != nil && capi.Paused(s.cluster)
	return clusterPaused || capi.HasPausedAnnotation(s.sm)
}

// pausedMessage returns the consequence of the pause and how to end it.
func (s *scope) pausedMessage(consequence string) string {
	paused := "ScheduledMachine " + s.sm.Name
	if s.cluster != nil && capi.Paused(s.cluster) {
		paused = "Cluster " + s.sm.Spec.ClusterName
	}
	return fmt.Sprintf("%s is paused, so %s. %s", paused, consequence, capi.Resume)
}
