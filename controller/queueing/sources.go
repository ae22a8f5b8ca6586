package queueing

import (
	"cmp"
	"context"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// NodeSource enqueues the ScheduledMachines whose Nodes changed, in every child cluster that is
// connected now or later. matters filters the changes: old is nil for a new Node, new for a deleted
// one. It should drop heartbeats.
func NodeSource(scheduled client.Reader, children *childcluster.Cache, matters func(old, new *childcluster.Node) bool) source.Source {
	return source.Func(func(ctx context.Context, queue Queue) error {
		return children.OnNode(ctx, func(key childcluster.ClusterKey, old, node *childcluster.Node) {
			if !matters(old, node) {
				return
			}
			name := cmp.Or(node, old).Name
			owners, err := childcluster.OwnersOf(ctx, scheduled, key, name)
			if err != nil {
				ctrl.LoggerFrom(ctx).Error(err, "Finding the ScheduledMachine of a Node failed", "cluster", key.String(), "node", name)
			}
			for _, owner := range owners {
				Enqueue(queue, owner)
			}
		})
	})
}

// ConnectionSource enqueues the ScheduledMachines of every child cluster that was connected or
// lost.
func ConnectionSource(scheduled client.Reader, children *childcluster.Cache) source.Source {
	return source.Func(func(ctx context.Context, queue Queue) error {
		children.OnConnection(func(key childcluster.ClusterKey) {
			machines, err := childcluster.MachinesOf(ctx, scheduled, key)
			if err != nil {
				ctrl.LoggerFrom(ctx).Error(err, "Listing the ScheduledMachines of a child cluster failed", "cluster", key.String())
			}
			for _, sm := range machines {
				Enqueue(queue, sm)
			}
		})
		return nil
	})
}
