package scheduledmachine

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/controller/drain"
)

// deleteDeadPods deletes the pods that have ended with the Machine. It tries once, in the first
// reconcile without that Machine. An error is only logged, because Kubernetes deletes these pods a
// minute later.
func (r *Reconciler) deleteDeadPods(ctx context.Context, s *scope) (wait, error) {
	if s.machine != nil || !s.hadJoined() || s.child == nil || s.paused() {
		return wait{}, nil
	}
	machine := s.before.Status.MachineRef.UID
	if tried, _ := r.departed.Swap(key(s.sm), machine); tried == machine {
		return wait{}, nil // the status keeps its machineRef while reconciles fail
	}
	// status.lastHost is kept when useSystemHostname is turned off, so the Node may have had either name.
	names := []string{s.sm.Name}
	if last := s.sm.Status.LastHost; last != nil {
		names = []string{last.NodeName, s.sm.Name}
	}
	for _, name := range names {
		if err := drain.DeleteDeadPods(ctx, s.child, name); err != nil {
			ctrl.LoggerFrom(ctx).Info("Deleting the pods of a deleted Node failed", "node", name, "reason", err.Error())
			break
		}
	}
	return wait{}, nil
}
