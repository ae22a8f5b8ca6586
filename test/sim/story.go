package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// story is the simulation's event log.
type story struct {
	lines []line
	// verbose traces all machines.
	verbose, printed bool
}

// line is about one machine or, without a name, about all.
type line struct {
	at         time.Time
	name, text string
}

// remembered is how many lines are shown of a story that is not traced.
const remembered = 150

func clock(t time.Time) string { return t.UTC().Format("Mon 02 15:04:05.000") }

// Story returns what happened to a machine or, without a name, to all.
func (w *World) Story(name string) string {
	var lines []string
	for _, l := range slices.Backward(w.story.lines) {
		if len(lines) == remembered && !w.traced(name) {
			break
		}
		if name == "" || l.name == "" || l.name == name {
			lines = append(lines, fmt.Sprintf("%s  %-5s  %s", clock(l.at), l.name, l.text))
		}
	}
	slices.Reverse(lines)
	return strings.Join(lines, "\n")
}

// Note adds a line to the story.
func (w *World) Note(format string, args ...any) { w.note("", format, args...) }

// Note adds a line to the host's story.
func (h *Host) Note(format string, args ...any) { h.w.note(h.Name, format, args...) }

func (w *World) note(name, format string, args ...any) {
	if h := w.byNode[name]; h != nil && w.byName[name] == nil {
		name = h.Name
	}
	w.story.lines = append(w.story.lines, line{time.Now(), name, fmt.Sprintf(format, args...)})
}

func (w *World) traced(name string) bool {
	return w.story.verbose || name != "" && name == w.options.Trace
}

// record adds a write to the story.
func (w *World) record(name string, change apiserver.Change) {
	actor := "cluster"
	if w.faults.serving != nil {
		actor = "5spot"
	} else if change.Kind == podKind() {
		return
	}
	switch {
	case change.Old == nil:
		w.note(name, "%s: creates %s", actor, change.Kind.Kind)
	case change.New == nil:
		w.note(name, "%s: removes %s", actor, change.Kind.Kind)
	case change.New.GetDeletionTimestamp() != nil && change.Old.GetDeletionTimestamp() == nil:
		w.note(name, "%s: deletes %s", actor, change.Kind.Kind)
	default:
		before := facts(change.Old)
		if news := slices.DeleteFunc(facts(change.New), func(fact string) bool { return slices.Contains(before, fact) }); len(news) > 0 {
			w.note(name, "%s: %s has %s", actor, change.Kind.Kind, strings.Join(news, ", "))
		}
	}
}

// facts returns what the story follows of an object.
func facts(object client.Object) []string {
	var all []string
	switch o := object.(type) {
	case *v1beta1.ScheduledMachine:
		all = []string{"phase " + string(o.Status.Phase) + " (" + o.Status.Message + ")", "held=" + strconv.FormatBool(o.Status.Reclaim.Holds())}
		for _, c := range o.Status.Conditions {
			all = append(all, c.Type+"="+string(c.Status)+"/"+c.Reason)
		}
	case *corev1.Node:
		var taints []string
		for _, taint := range o.Spec.Taints {
			taints = append(taints, taint.Key)
		}
		all = []string{
			"Ready=" + string(readyOf(o)), "cordoned=" + strconv.FormatBool(o.Spec.Unschedulable), "request=" + strconv.FormatBool(requests(o)),
			"agent=" + o.Labels[reclaim.LabelAgent], "taints=" + strings.Join(taints, "+"),
		}
	}
	return all
}

// log takes the controller's log lines about a machine that is traced into its story.
func (w *World) log(name string) logr.Logger {
	if !w.traced(name) {
		return logr.Discard()
	}
	return funcr.New(func(_, line string) {
		before, id, _ := strings.Cut(line, ` "reconcileID"=`) // random
		_, after, _ := strings.Cut(id, " ")
		w.loop.Submit("log", func() { w.note(name, "  log %s %s", before, after) })
	}, funcr.Options{})
}
