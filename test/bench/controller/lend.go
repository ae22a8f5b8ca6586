package main

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// lend creates machines and waits until all are Active. It uses watches, because polling each
// machine would load the API server more than creating them.
func (f *fleet) lend(ctx context.Context, machines []lent) error {
	made, stop, err := follow(ctx, f.Admin, machineList())
	if err != nil {
		return err
	}
	defer stop()
	scheduled, stop, err := follow(ctx, f.Admin, &v1alpha1.ScheduledMachineList{})
	if err != nil {
		return err
	}
	defer stop()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return each(ctx, machines, f.create) })
	group.Go(func() error { return f.provision(ctx, made, len(machines)) })
	group.Go(func() error { return awaitActive(ctx, scheduled, len(machines)) })
	return group.Wait()
}

func (f *fleet) create(ctx context.Context, l lent) error {
	sm := testenv.ScheduledMachine(l.name, l.name+".invalid", "java")
	sm.Namespace, sm.Spec.ClusterName = l.cluster, childName
	if err := f.ChildAdmin.Create(ctx, readyNode(l)); err != nil {
		return err
	}
	if err := f.reportAgent(ctx, l, ""); err != nil {
		return err
	}
	return f.Admin.Create(ctx, sm)
}

// provision sets the status of the next n Machines, like Cluster API.
func (f *fleet) provision(ctx context.Context, made <-chan timedEvent, n int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	seen := 0
	err := awaitCount(ctx, made, n, func(e timedEvent) int {
		if own, is := e.Object.(*unstructured.Unstructured); is && e.Type == watch.Added {
			seen++
			group.Go(func() error { return f.provisionOne(ctx, own) })
		}
		return seen
	})
	return errors.Join(err, group.Wait())
}

func (f *fleet) provisionOne(ctx context.Context, own *unstructured.Unstructured) error {
	if err := f.Admin.Patch(ctx, own.DeepCopy(), merge(`{"spec":{"bootstrap":{"dataSecretName":"bench"}}}`)); err != nil {
		return err
	}
	return f.Admin.Status().Patch(ctx, own, merge(fmt.Sprintf(
		`{"status":{"nodeRef":{"name":%q},"initialization":{"bootstrapDataSecretCreated":true,"infrastructureProvisioned":true}}}`, own.GetName())))
}

// awaitActive waits until n ScheduledMachines have become Active.
func awaitActive(ctx context.Context, scheduled <-chan timedEvent, n int) error {
	active := map[types.NamespacedName]bool{}
	return awaitCount(ctx, scheduled, n, func(e timedEvent) int {
		if sm, is := e.Object.(*v1alpha1.ScheduledMachine); is && sm.Status.Phase == v1alpha1.PhaseActive {
			active[client.ObjectKeyFromObject(sm)] = true
		}
		return len(active)
	})
}
