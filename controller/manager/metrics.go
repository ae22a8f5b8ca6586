package manager

import (
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// addStateMetrics registers the metrics that are read from the informer caches.
func addStateMetrics(mgr ctrl.Manager, children *childcluster.Cache, o Options) error {
	return metrics.RegisterState(ctrlmetrics.Registry, metrics.Sources{
		Machines:  func() []metrics.Machine { return machines(mgr.GetClient(), children) },
		Children:  children.Count,
		Suspended: o.SuspendEject,
		Leader:    func() bool { return acts(mgr) },
	})
}

// machines returns the ScheduledMachines in the informer cache, and none before it is synced.
func machines(from client.Reader, children *childcluster.Cache) []metrics.Machine {
	ctx, cancel := context.WithTimeout(context.Background(), syncTimeout)
	defer cancel()
	var all v1beta1.ScheduledMachineList
	if err := from.List(ctx, &all, client.UnsafeDisableDeepCopy); err != nil {
		return nil
	}
	machines := make([]metrics.Machine, len(all.Items))
	for i := range all.Items {
		machines[i] = metrics.MachineOf(&all.Items[i].Status)
		machines[i].LentCores = lentCores(ctx, children, &all.Items[i])
	}
	return machines
}

// lentCores returns the allocatable CPU of an Active machine whose Node takes pods.
func lentCores(ctx context.Context, children *childcluster.Cache, sm *v1beta1.ScheduledMachine) float64 {
	child, err := children.Get(childcluster.Key(sm))
	if err != nil || sm.Status.Phase != v1beta1.PhaseActive || sm.Status.NodeRef == nil {
		return 0
	}
	node, _ := child.Node(ctx, sm.Status.NodeRef.Name) // nil after an error
	if node == nil || node.Unschedulable || node.NotArmed || node.Obstacle() != "" {
		return 0
	}
	return node.Cores()
}
