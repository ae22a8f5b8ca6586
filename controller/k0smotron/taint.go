package k0smotron

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// addTaints makes the Node of a K0sWorkerConfig register with spec.nodeTaints, because the scheduler
// fills a Ready Node before the controller can taint it. With killIfCommands, it adds
// reclaim.TaintAgentNotArmed, so that the Node takes no pods even while the controller is down.
//
// k0s adds up several --taints, but they replace the registerWithTaints of a worker profile. With
// --profile, with other providers, and on a workstation that has turned the agent check off, the
// controller adds the taints to the Node later.
func addTaints(sm *v1beta1.ScheduledMachine, bootstrap *unstructured.Unstructured) {
	spec := bootstrap.Object["spec"].(map[string]any)
	taints, owned := taintsToRegister(sm, spec)
	if owned != "" {
		bootstrap.SetAnnotations(labels.Merge(bootstrap.GetAnnotations(), labels.Set{v1beta1.RegisteredTaintsAnnotation: owned}))
	}
	if len(taints) > 0 {
		args, _ := listOf(spec, "args")
		spec["args"] = slices.Concat([]any{"--taints=" + strings.Join(taints, ",")}, args)
	}
}

// taintsToRegister returns the taints that addTaints passes to k0s, and the part that is from
// spec.nodeTaints.
func taintsToRegister(sm *v1beta1.ScheduledMachine, bootstrap map[string]any) (taints []string, owned string) {
	args, ok := listOf(bootstrap, "args")
	text := fmt.Sprint(args)
	if !ok || !isKind(sm.Spec.BootstrapSpec, workerConfigKind) || strings.Contains(text, "--profile") {
		return nil, ""
	}
	if len(sm.Spec.KillIfCommands) > 0 {
		if check, _ := sm.AgentCheck(); check == v1beta1.AgentCheckOff || strings.Contains(text, reclaim.TaintAgentNotArmed) {
			return nil, ""
		}
		taints = append(taints, reclaim.TaintAgentNotArmed+":NoSchedule")
	}
	if owned = nodeTaintsToRegister(sm, text); owned != "" {
		taints = append(taints, owned)
	}
	return taints, owned
}

// OverridesTaints reports whether the kubelet's --register-with-taints replaces taints that the
// controller passes to k0s.
func OverridesTaints(sm *v1beta1.ScheduledMachine) bool {
	bootstrap := specOf(sm.Spec.BootstrapSpec)
	taints, _ := taintsToRegister(sm, bootstrap)
	return len(taints) > 0 && strings.Contains(fmt.Sprint(bootstrap["args"]), "--register-with-taints")
}

// nodeTaintsToRegister returns spec.nodeTaints in the format of --taints. It leaves out those that
// args has already, because the API server rejects a Node with the same key and effect twice.
func nodeTaintsToRegister(sm *v1beta1.ScheduledMachine, args string) string {
	var texts []string
	for _, taint := range sm.Spec.NodeTaints {
		if !hasTaint(args, taint) {
			texts = append(texts, (&corev1.Taint{Key: taint.Key, Value: taint.Value, Effect: taint.Effect}).ToString())
		}
	}
	return strings.Join(texts, ",")
}

// Patterns for the parts of args that the shell computes.
const (
	parenthesized = `\$\((\([^)]*\)|[^)])*\)` // $(…), with one level of inner parentheses
	backquoted    = "`[^`]*`"
	braced        = `\$\{[^}]*\}`
	substitution  = parenthesized + `|` + backquoted + `|` + braced
)

// hasTaint reports whether args has a taint with the same key and effect. k0smotron passes args to a
// shell, so the taint may be quoted and its value computed. It searches args with and without
// their quotes, because a quote can be all that separates the key from the text before it.
//
// The key gpu does not match the value in dedicated=gpu, however that is quoted.
func hasTaint(args string, taint v1beta1.NodeTaint) bool {
	const (
		literal = "[^\\s:,`]"
		value   = `(` + literal + `|` + substitution + `)*`

		// What can precede a key in args as they are written.
		quote     = `[^="']["']+`
		separator = `[^\w./="'-]`
	)
	// After a quote, the key in --taints="dedicated=gpu:…" would look like the name of a variable.
	args = regexp.MustCompile(`taints=["']+`).ReplaceAllString(args, "taints=")
	assignment := `(taints|` + variablesOf(args) + `|[^\w"'])=["']*` // to the flag or to a variable, but not to another key
	pattern := regexp.QuoteMeta(taint.Key) + `(=` + value + `)?:` + regexp.QuoteMeta(string(taint.Effect))
	asWritten := regexp.MustCompile(`(` + assignment + `|` + quote + `|` + separator + `)` + pattern)
	unquoted := regexp.MustCompile(`(taints=|[^\w./=-])` + pattern)
	return asWritten.MatchString(args) || unquoted.MatchString(withoutQuotes(args))
}

// variablesOf returns a pattern for the words that name a shell variable when "=" follows: those that
// begin a command, are exported, or are expanded somewhere in args.
func variablesOf(args string) string {
	patterns := []string{`([{(;&]|\bexport\s)\s*\w+`}
	for _, expansion := range regexp.MustCompile(`\$\{?(\w+)`).FindAllStringSubmatch(args, -1) {
		patterns = append(patterns, `[^\w./=,-]`+expansion[1])
	}
	return strings.Join(patterns, "|")
}

// RegisteredTaints returns those of spec.nodeTaints with which the Node of a Machine registers.
func RegisteredTaints(machine *unstructured.Unstructured) (taints []v1beta1.NodeTaint) {
	for text := range strings.SplitSeq(machine.GetAnnotations()[v1beta1.RegisteredTaintsAnnotation], ",") {
		if pair, effect, found := strings.Cut(text, ":"); found {
			key, value, _ := strings.Cut(pair, "=")
			taints = append(taints, v1beta1.NodeTaint{Key: key, Value: value, Effect: corev1.TaintEffect(effect)})
		}
	}
	return taints
}
