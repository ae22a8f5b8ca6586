package k0smotron

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

// addAgentTaint makes the Node of a K0sWorkerConfig register with reclaim.TaintAgentNotArmed, so
// that it takes no pods even while the controller is down. k0s adds up several --taints, but they
// replace the registerWithTaints of a worker profile. With --profile, and with other providers,
// package agentconfig adds the taint when the Node appears.
func addAgentTaint(sm *v1alpha1.ScheduledMachine, bootstrap *unstructured.Unstructured) {
	if check, _ := sm.AgentCheck(); check == v1alpha1.AgentCheckOff || !isKind(sm.Spec.BootstrapSpec, workerConfigKind) {
		return
	}
	spec := bootstrap.Object["spec"].(map[string]any)
	args, ok := listOf(spec, "args")
	excludes := func(arg any) bool {
		text, _ := arg.(string)
		return strings.Contains(text, "--profile") || strings.Contains(text, reclaim.TaintAgentNotArmed)
	}
	if ok && !slices.ContainsFunc(args, excludes) {
		spec["args"] = slices.Concat([]any{"--taints=" + reclaim.TaintAgentNotArmed + ":NoSchedule"}, args)
	}
}
