package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/timeline"
)

// report checks in the audit log that no pod was evicted, and prints the ScheduledMachine, its
// events and the timeline.
func (d *demo) report(ctx context.Context, executed time.Time, w *watcher) error {
	audit, err := d.env.Child.PodRemovals("")
	if err != nil {
		return err
	}
	deleted := audit.Deletes["5spot-controller"]
	if audit.Evictions > 0 || deleted < pods {
		return fmt.Errorf("the audit log has %d evictions and %d pod deletes; 0 and %d were expected", audit.Evictions, deleted, pods)
	}
	fmt.Print("\nThe child's audit log has deletes of pods, and no eviction.\n" +
		"READY means that a machine is where it should be: after a reclaim, out of its cluster.\n\n")
	if err := errors.Join(d.kubectl(ctx, "get", "sm", nodeName), d.kubectl(ctx, "get", "events", "--sort-by=.eventTime",
		"--field-selector=involvedObject.kind=ScheduledMachine", "-o=custom-columns=TYPE:.type,REASON:.reason,MESSAGE:.message")); err != nil {
		return err
	}
	return d.timeline(executed, w)
}

// timeline prints the steps that the controller recorded, together with those that the demo
// observed.
func (d *demo) timeline(executed time.Time, w *watcher) error {
	r := d.sm.Status.Reclaim
	seen := timeline.Step{Name: "seen by " + d.settings.watcher, At: w.timeOf(eventMatch)}
	steps := append([]timeline.Step{seen}, measuredSteps(r.Removal, w.timeOf(eventRequested))...)
	fmt.Printf("\nSince exec of java, on Node %s (%s, %d pods); limit for \"Node gone\": %d ms\n",
		nodeName, r.Reason, r.PodsDeleted, promise.Milliseconds())
	if err := timeline.Write(os.Stdout, executed, steps); err != nil {
		return err
	}
	fmt.Println(`"deleted": the API server has accepted the DELETE. "gone": the object no longer exists.`)
	fmt.Println("The simulated host runs no pod processes. docs/benchmarks.md shows how soon real ones are killed.")
	fmt.Println("\n" + d.sm.Status.Message)
	if d.settings.svg == "" {
		return nil
	}
	return writePicture(d.settings.svg, executed, steps)
}

// measuredSteps returns the steps from the annotation on. answered is when the watcher received the
// response to its PATCH, or zero.
func measuredSteps(r v1beta1.Removal, answered time.Time) []timeline.Step {
	// These two would only show the fixed delays of the simulated host.
	r.PodsGoneAt, r.MachineGoneAt = nil, nil
	// The response to the watcher and the watch event for the controller both prove that the annotation
	// is stored, and either can arrive first.
	annotated := r.ObservedAt.Time
	if !answered.IsZero() && answered.Before(annotated) {
		annotated = answered
	}
	return append([]timeline.Step{{Name: "annotated", At: annotated}}, timeline.Steps(&r)...)
}

func writePicture(path string, executed time.Time, steps []timeline.Step) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	title := fmt.Sprintf("Time from the start of java on a simulated workstation with %d pods", pods)
	return errors.Join(timeline.SVG(file, title, "Node gone", executed, steps), file.Close())
}

// kubectl runs kubectl against the management cluster.
func (d *demo) kubectl(ctx context.Context, args ...string) error {
	args = append([]string{"-n", testenv.Namespace}, args...)
	fmt.Println("$ kubectl", strings.Join(args, " "))
	out, err := d.env.Management.RunKubectl(ctx, args...)
	fmt.Println(out)
	return err
}
