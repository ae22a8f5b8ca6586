// Package timeline prints the steps of a removal as a bar chart.
package timeline

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// width of all bars together, in characters.
const width = 40

// Step is a step of a removal and the time at which it was complete.
type Step struct {
	Name string
	At   time.Time
}

// Steps returns the completed steps of a removal in the order of their times.
func Steps(r *v1beta1.Removal) []Step {
	steps := []Step{{"observed", r.ObservedAt.Time}}
	for _, step := range []struct {
		name string
		at   *metav1.MicroTime
	}{
		{"cordoned", r.CordonedAt},
		{"pods deleted", r.PodsDeletedAt},
		{"Node gone", r.NodeDeletedAt},
		{"pods gone", r.PodsGoneAt},
		{"Machine deleted", r.MachineDeletedAt},
		{"Machine gone", r.MachineGoneAt},
	} {
		if step.at != nil {
			steps = append(steps, Step{step.name, step.at.Time})
		}
	}
	sort(steps)
	return steps
}

func sort(steps []Step) {
	slices.SortStableFunc(steps, func(a, b Step) int { return a.At.Compare(b.At) })
}

// Write writes one line for each step: its name, the milliseconds since start, and a bar that
// begins where the previous one ends.
func Write(to io.Writer, start time.Time, steps []Step) error {
	steps = slices.Clone(steps)
	sort(steps)
	var total time.Duration
	if len(steps) > 0 {
		total = steps[len(steps)-1].At.Sub(start)
	}
	last := 0
	for _, step := range steps {
		since := step.At.Sub(start)
		end := 0
		if since > 0 {
			end = int(width * since / total)
		}
		bar := strings.Repeat(" ", last) + strings.Repeat("█", max(1, end-last))
		if _, err := fmt.Fprintf(to, "  %-16s %7d ms  %s\n", step.Name, since.Milliseconds(), bar); err != nil {
			return err
		}
		last = end
	}
	return nil
}
