package main

import (
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/bench/report"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

func (b bench) execToSeen() report.Section {
	s := report.Section{
		Title:   "From exec to the match",
		How:     "The time is measured from the call that starts a process, including the fork, to the match. Each process starts right after a poll, which is the worst case for polling.",
		Columns: report.LatencyColumns(),
	}
	b.Part("events", func(b report.Bench) {
		all := bench{b}.seen(false, 1000)
		s.Result = fmt.Sprintf("With the kernel's process events, the agent detects a listed program %s after its start.", report.Time(report.Median(all)))
		s.Rows = append(s.Rows, report.LatencyRow("process events", all))
	})
	s.Rows = append(s.Rows, report.LatencyRow("poll every 250 ms", b.seen(true, 100)))
	return s
}

func (b bench) seen(poll bool, n int) []time.Duration {
	o, program := b.observe(poll), b.needle()
	report.Receive(b.Bench, "the detection mode", o.Modes())
	return b.Repeat(n, func() time.Duration {
		drop(o.Matches()) // one process may be reported twice, and an unread match would block others
		began, cmd := time.Now(), b.startIdle(program)
		defer end(cmd)
		for {
			if m := report.Receive(b.Bench, "a match", o.Matches()); m.PID == cmd.Process.Pid {
				return m.SeenAt.Sub(began)
			}
		}
	})
}

func (b bench) execToAnnotated() report.Section {
	s := report.Section{
		Title: "From exec to the stored request",
		How: "The time is measured from the call that starts a process, including the fork, until a watch of the Node reports the request. Agent, API server and etcd are real. " +
			fmt.Sprintf("For comparison, a client patches the three annotations with the same credential, once after a pause of %s, as the agent does, and once without a pause. ", report.Time(pauseBetween)) +
			"A request after a pause is slower because the machine has become idle. The three measurements take turns, and each turn starts a new agent.",
		Columns: report.LatencyColumns(),
	}
	w := b.cluster()
	var annotated, alone, busy []time.Duration
	for range rounds {
		annotated = append(annotated, b.annotate(w)...)
		alone = append(alone, b.patchAlone(w, pauseBetween)...)
		busy = append(busy, b.patchAlone(w, 0)...)
		b.OK(w.Clear(b.Ctx))
	}
	r := report.LatencyRow("agent, exec to annotated", annotated).Within("median ≤ 1.5 × one PATCH after rest", report.Median(annotated) <= report.Median(alone)*3/2)
	s.Result = fmt.Sprintf("The reclaim request is stored on the Node %s after the program starts, which is %s times as long as a bare PATCH takes.",
		report.Time(report.Median(annotated)), report.Ratio(report.Median(annotated), report.Median(alone)))
	s.Rows = []report.Row{r, report.LatencyRow("one PATCH alone, after rest", alone), report.LatencyRow("one PATCH after the other", busy)}
	s.Plot = report.Percentiles{{Name: "agent, exec to annotated", All: annotated}, {Name: "one PATCH alone, after rest", All: alone}}.Markdown()
	return s
}

const (
	// pauseBetween lets all processes become idle, as before a real start of a program.
	pauseBetween = 60 * time.Millisecond
	// The agent and its peer take turns, because the speed of a virtual machine changes within minutes.
	rounds, perRound = 20, 25
)

// annotate starts the owner's program repeatedly, and returns the time until each request.
func (b bench) annotate(w *workstation.Fixture) []time.Duration {
	agent := b.agent(w)
	defer func() { b.OK(agent.Stop()) }()
	events, err := w.Admin.Watch(b.Ctx, &corev1.NodeList{}, client.MatchingFields{"metadata.name": w.Name})
	b.OK(err)
	defer events.Stop()
	return b.Repeat(perRound, func() time.Duration {
		b.OK(errors.Join(w.Clear(b.Ctx), w.Await(b.Ctx, "armed")))
		b.Wait(pauseBetween) // the agent reads all processes after arming
		drop(events.ResultChan())
		began, cmd := time.Now(), b.startIdle(w.Owner)
		defer end(cmd)
		for node := (*corev1.Node)(nil); node == nil || node.Annotations[reclaim.AnnotationRequested] != "true"; {
			node, _ = report.Receive(b.Bench, "the request", events.ResultChan()).Object.(*corev1.Node)
		}
		took := time.Since(began)
		b.OK(w.Await(b.Ctx, "requested"))
		return took
	})
}

// patchAlone writes requests without an agent, and pauses before each.
func (b bench) patchAlone(w *workstation.Fixture, pause time.Duration) []time.Duration {
	kubelet, err := client.New(w.Kubelet, client.Options{})
	b.OK(err)
	return b.Repeat(perRound, func() time.Duration {
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"true",%q:%q,%q:%q}}}`, reclaim.AnnotationRequested,
			reclaim.AnnotationReason, reclaim.ProcessMatch(needle), reclaim.AnnotationRequestedAt, time.Now().UTC().Format(time.RFC3339Nano))
		time.Sleep(pause)
		began := time.Now()
		b.OK(kubelet.Patch(b.Ctx, &corev1.Node{Name: w.Name}, client.RawPatch(types.MergePatchType, patch)))
		return time.Since(began)
	})
}

// drop discards the values so far.
func drop[T any](from <-chan T) {
	for open := true; open; {
		select {
		case _, open = <-from:
		default:
			return
		}
	}
}
