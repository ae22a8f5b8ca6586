package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/process"
)

// poll is the polling interval, and so the precision of the times that the demo measures itself.
const poll = 5 * time.Millisecond

// await waits for a condition of the ScheduledMachine. It ends early if java or a server exits.
func (d *demo) await(ctx context.Context, timeout time.Duration, what string, condition wait.ConditionWithContextFunc) error {
	err := process.Await(ctx, timeout, poll, what, func(ctx context.Context) (bool, error) {
		if err := d.exited(); err != nil {
			return false, err
		}
		return condition(ctx)
	})
	if err != nil {
		return fmt.Errorf("%w; the ScheduledMachine's phase is %s", err, d.sm.Status.Phase)
	}
	return nil
}

// exited returns an error with the last lines of java or a server, if one has exited.
func (d *demo) exited() error {
	if d.program != nil && !d.program.Running() {
		return d.program.Exited()
	}
	if d.controller == nil {
		return nil // the errors of the start have these lines
	}
	if !d.controller.Running() {
		return errors.Join(d.env.Exited(), process.ExitedError("5spot-controller", d.controller.Log()))
	}
	return d.env.Exited()
}

func (d *demo) refresh(ctx context.Context) error {
	latest := &v1beta1.ScheduledMachine{}
	if err := d.env.Admin.Get(ctx, client.ObjectKeyFromObject(d.sm), latest); err != nil {
		return fmt.Errorf("reading the ScheduledMachine: %w", err)
	}
	d.sm = latest
	return nil
}

func (d *demo) isActive(ctx context.Context) (bool, error) {
	if err := d.refresh(ctx); err != nil || d.sm.Status.Phase != v1beta1.PhaseActive {
		return false, err
	}
	var running corev1.PodList
	err := d.env.ChildAdmin.List(ctx, &running, client.InNamespace(corev1.NamespaceDefault))
	return len(running.Items) == pods, err
}

func (d *demo) isDisabled(ctx context.Context) (bool, error) {
	err := d.refresh(ctx)
	return d.sm.Status.Phase == v1beta1.PhaseDisabled, err
}

func (d *demo) nodeGone(ctx context.Context) (bool, error) {
	err := d.env.ChildAdmin.Get(ctx, types.NamespacedName{Name: nodeName}, &corev1.Node{})
	if apierrors.IsNotFound(err) {
		return true, nil
	}
	return false, err
}
