package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

func execToAnnotated(ctx context.Context, w *workstation.Fixture, scale float64) (report.Section, error) {
	s := report.Section{
		Title: "From exec to annotated",
		How: "The time is measured from the call that starts a process, including the fork, until a watch of the Node reports the request. Agent, API server and etcd are real. " +
			fmt.Sprintf("For comparison, one PATCH of the same size with the same credential: after a pause of %s, like the agent's, and without a pause. ", pauseBetween) +
			"The difference between these two is caused by the idle machine.",
		Columns: []string{"p50", "p99", "max", "n"},
	}
	n := report.Scaled(1000, scale)
	annotated, err := annotate(ctx, w, n)
	if err != nil {
		return s, err
	}
	alone, err := patchAlone(ctx, w, n, pauseBetween)
	if err != nil {
		return s, err
	}
	busy, err := patchAlone(ctx, w, n, 0)
	if err != nil {
		return s, err
	}
	r := report.LatencyRow("agent, exec to annotated", annotated)
	r.Budget = "p50 ≤ 1.5 × one PATCH alone, p99 ≤ 25 ms"
	r.Missed = report.Quantile(annotated, 0.5) > report.Quantile(alone, 0.5)*3/2 || report.Quantile(annotated, 0.99) > 25*time.Millisecond
	s.Rows = []report.Row{r, report.LatencyRow("one PATCH alone, after rest", alone), report.LatencyRow("one PATCH after the other", busy)}
	s.Plot = report.Percentiles{{Name: "agent, exec to annotated", All: annotated}, {Name: "one PATCH alone, after rest", All: alone}}.Markdown()
	return s, nil
}

// pauseBetween lets all processes become idle, as before a real start of a program.
const pauseBetween = 60 * time.Millisecond

// annotate starts the owner's program n times, and returns the time until each request.
func annotate(ctx context.Context, w *workstation.Fixture, n int) (all []time.Duration, err error) {
	agent, err := w.StartAgent(w.Agent)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, agent.Stop()) }()
	events, err := w.Admin.Watch(ctx, &corev1.NodeList{}, client.MatchingFields{"metadata.name": w.Name})
	if err != nil {
		return nil, err
	}
	defer events.Stop()
	for range n {
		took, err := annotateOnce(ctx, w, events.ResultChan())
		if err != nil {
			return nil, err
		}
		all = append(all, took)
	}
	return all, nil
}

func annotateOnce(ctx context.Context, w *workstation.Fixture, events <-chan watch.Event) (time.Duration, error) {
	if err := w.Await(ctx, "armed"); err != nil {
		return 0, err
	}
	time.Sleep(pauseBetween) // the agent sweeps after arming
	drop(events)
	cmd := exec.CommandContext(ctx, w.Owner, "60")
	began := time.Now()
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	requested, err := awaitRequest(ctx, events)
	end(cmd)
	return requested.Sub(began), errors.Join(err, w.Await(ctx, "requested"), w.Clear(ctx))
}

// drop discards the events so far.
func drop(events <-chan watch.Event) {
	for {
		select {
		case <-events:
		default:
			return
		}
	}
}

func awaitRequest(ctx context.Context, events <-chan watch.Event) (time.Time, error) {
	for {
		select {
		case e, ok := <-events:
			if !ok {
				return time.Time{}, errors.New("the watch of the Node has ended")
			}
			if node, is := e.Object.(*corev1.Node); is && node.Annotations[reclaim.AnnotationRequested] == "true" {
				return time.Now(), nil
			}
		case <-time.After(time.Minute):
			return time.Time{}, errors.New("the Node carries no request after a minute")
		case <-ctx.Done():
			return time.Time{}, ctx.Err()
		}
	}
}

// patchAlone writes n requests without an agent, and pauses before each.
func patchAlone(ctx context.Context, w *workstation.Fixture, n int, pause time.Duration) ([]time.Duration, error) {
	kubelet, err := client.New(w.Kubelet, client.Options{})
	if err != nil {
		return nil, err
	}
	var all []time.Duration
	for range n {
		patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{
			reclaim.AnnotationRequested: "true", reclaim.AnnotationReason: "process-match: " + needle,
			reclaim.AnnotationRequestedAt: time.Now().UTC().Format(time.RFC3339Nano),
		}}})
		if err != nil {
			return nil, err
		}
		node := &corev1.Node{}
		node.Name = w.Name
		time.Sleep(pause)
		began := time.Now()
		if err := kubelet.Patch(ctx, node, client.RawPatch(types.MergePatchType, patch)); err != nil {
			return nil, fmt.Errorf("writing a request: %w", err)
		}
		all = append(all, time.Since(began))
	}
	return all, nil
}
