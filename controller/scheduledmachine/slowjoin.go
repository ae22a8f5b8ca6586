package scheduledmachine

import (
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// setUpTimeout is how long the commands of a join may run before repair.NodeTimeout begins. They may
// install drivers, or download k0s over a slow link.
const setUpTimeout = time.Hour

// maySetUpSlowly reports whether the provider may still be at work on a join that has not failed. Such
// a join is neither reported nor repaired.
func (s *scope) maySetUpSlowly() bool {
	inTime := s.machineAge() < setUpTimeout || s.providerQueueMoves
	if s.infrastructure == nil {
		return inTime && !k0smotron.GetsJoinCheck(s.sm)
	}
	return inTime && k0smotron.FailureMessage(s.infrastructure, s.now) == ""
}

// readProviderQueue sets providerQueueMoves for a join that is overdue. k0smotron has a few workers for
// all namespaces, and does not show which Machines still wait for one. Later Machines do not count, or
// a busy fleet would hide a join that hangs.
func (r *Reconciler) readProviderQueue(ctx context.Context, s *scope) (wait, error) {
	if s.state() != joining || s.machineAge() < setUpTimeout || s.joinFailure() != "" || !k0smotron.GetsJoinCheck(s.sm) {
		return wait{}, nil
	}
	all, err := capi.ListMachines(ctx, r.Client, metav1.NamespaceAll)
	for i := range all {
		isLater := all[i].GetCreationTimestamp().After(s.machine.GetCreationTimestamp().Time)
		if !isLater && s.now.Sub(setUpAt(&all[i])) < setUpTimeout {
			s.providerQueueMoves = true
			break
		}
	}
	return wait{}, err
}

// setUpAt returns when the provider finished setting up the host of a Machine, or the zero time.
func setUpAt(machine *unstructured.Unstructured) (at time.Time) {
	field, _, _ := unstructured.NestedFieldNoCopy(machine.Object, "status", "conditions")
	conditions, _ := field.([]any)
	for _, entry := range conditions {
		if c, _ := entry.(map[string]any); c["type"] == "InfrastructureReady" && c["status"] == "True" {
			text, _ := c["lastTransitionTime"].(string)
			at, _ = time.Parse(time.RFC3339, text) // validated by the API server
		}
	}
	return at
}
