package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	endToEndRuns  = 20
	peerRuns      = 5
	endToEndP50   = 50 * time.Millisecond
	endToEndP99   = 100 * time.Millisecond
	ownersProgram = "bench-needle"
)

// endToEnd measures the time from the start of a process until its Node is deleted.
func endToEnd(ctx context.Context, scale float64, lost context.CancelCauseFunc) (_ report.Section, err error) {
	s := report.Section{
		Title: "From exec to the Node gone",
		How: fmt.Sprintf("One workstation with %d pods. Agent, controller, both API servers and Cluster API's core manager are real, k0smotron and the kubelet are simulated. "+
			"The time is measured from the call that starts a process, including the fork, until a watch reports the deletion of the Node. For comparison, the "+
			"same Machine is deleted without the controller. Cluster API does not drain it, and its infrastructure is deleted immediately.", podsPerNode),
		Columns: []string{"p50", "p99", "max", "n"},
	}
	w, err := newEndToEndFixture(ctx, lost)
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, w.Stop()) }()
	ours, err := w.times(ctx, report.Scaled(endToEndRuns, scale), w.startProgram)
	if err != nil {
		return s, err
	}
	alone, err := w.times(ctx, report.Scaled(peerRuns, scale), w.deleteMachine)
	if err != nil {
		return s, err
	}
	row := report.LatencyRow("agent and controller", ours)
	row.Budget = fmt.Sprintf("p50 ≤ %s, p99 ≤ %s", endToEndP50, endToEndP99)
	row.Missed = report.Quantile(ours, 0.5) > endToEndP50 || report.Quantile(ours, 0.99) > endToEndP99
	s.Rows = []report.Row{row, report.LatencyRow("left to Cluster API alone", alone)}
	return s, nil
}

// endToEndFixture is a workstation in a child cluster, with the agent and the controller.
type endToEndFixture struct {
	*testenv.Environment
	// host is the workstation in the child cluster.
	host *workstation.Fixture
	sm   *v1alpha1.ScheduledMachine
}

func newEndToEndFixture(ctx context.Context, lost context.CancelCauseFunc) (_ *endToEndFixture, err error) {
	env, err := testenv.Start(ctx, testenv.Options{Hosts: &stubk0smotron.Options{Host: func(string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{Name: "app", Count: podsPerNode}}}
	}}})
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, env.Stop())
		}
	}()
	w := &endToEndFixture{Environment: env, sm: testenv.ScheduledMachine("ws-1", "192.0.2.1", ownersProgram)}
	if w.host, err = workstation.NewFixture(ctx, env.Child, ownersProgram); err != nil {
		return nil, err
	}
	controller, err := startController(ctx, env, lost)
	if err != nil {
		return nil, err
	}
	env.Add(controller.Stop)
	agent, err := w.host.StartAgent(w.host.Agent)
	if err != nil {
		return nil, err
	}
	env.Add(agent.Stop)
	return w, env.Admin.Create(ctx, w.sm)
}

// times removes the workstation n times. Before each removal it waits until the workstation has
// joined.
func (w *endToEndFixture) times(ctx context.Context, n int, leave func(context.Context) (time.Duration, error)) ([]time.Duration, error) {
	var all []time.Duration
	for range n {
		if err := w.ready(ctx); err != nil {
			return nil, err
		}
		took, err := leave(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, took)
	}
	return all, nil
}

// ready waits until the workstation has joined and has all pods, and its agent is armed.
func (w *endToEndFixture) ready(ctx context.Context) error {
	if err := w.awaitPhase(ctx, v1alpha1.PhaseActive); err != nil {
		return err
	}
	err := await(ctx, "the pods of the workstation", func(ctx context.Context) (bool, error) {
		pods, err := podsOn(ctx, w.ChildAdmin, w.sm.Name)
		return len(pods) == podsPerNode, err
	})
	if err != nil {
		return err
	}
	return w.host.Await(ctx, "armed")
}

func (w *endToEndFixture) awaitPhase(ctx context.Context, phase v1alpha1.Phase) error {
	return await(ctx, fmt.Sprintf("phase %s of the workstation", phase), func(ctx context.Context) (bool, error) {
		err := w.Admin.Get(ctx, client.ObjectKeyFromObject(w.sm), w.sm)
		return w.sm.Status.Phase == phase, err
	})
}

// startProgram starts the owner's program. After the removal it releases the workstation.
func (w *endToEndFixture) startProgram(ctx context.Context) (time.Duration, error) {
	nodes, stop, err := w.followNode(ctx)
	if err != nil {
		return 0, err
	}
	defer stop()
	program := exec.CommandContext(ctx, w.host.Owner, "600")
	began := time.Now()
	if err := program.Start(); err != nil {
		return 0, err
	}
	gone, err := awaitGone(ctx, nodes, began, 1)
	_ = program.Process.Kill()
	_ = program.Wait() // it was killed
	if err != nil {
		return 0, err
	}
	if err := w.awaitPhase(ctx, v1alpha1.PhaseDisabled); err != nil {
		return 0, err
	}
	release := fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.ReleaseAnnotation, w.sm.Status.Reclaim.ID)
	return gone[0], w.Admin.Patch(ctx, w.sm, merge(release))
}

// deleteMachine is the removal to compare with: Cluster API deletes the Node, and the controller
// creates the Machine again. Cluster API does not delete the pods.
func (w *endToEndFixture) deleteMachine(ctx context.Context) (time.Duration, error) {
	pods, err := podsOn(ctx, w.ChildAdmin, w.sm.Name)
	if err != nil {
		return 0, err
	}
	nodes, stop, err := w.followNode(ctx)
	if err != nil {
		return 0, err
	}
	defer stop()
	own := capi.EmptyMachine(capi.V1Beta2)
	own.SetNamespace(w.sm.Namespace)
	own.SetName(w.sm.Name)
	began := time.Now()
	if err := w.Admin.Delete(ctx, own); err != nil {
		return 0, err
	}
	gone, err := awaitGone(ctx, nodes, began, 1)
	if err != nil {
		return 0, err
	}
	return gone[0], removePods(ctx, w.ChildAdmin, pods, 0)
}

func (w *endToEndFixture) followNode(ctx context.Context) (nodes <-chan timedEvent, stop func(), err error) {
	return follow(ctx, w.ChildAdmin, &corev1.NodeList{}, client.MatchingFields{"metadata.name": w.sm.Name})
}
