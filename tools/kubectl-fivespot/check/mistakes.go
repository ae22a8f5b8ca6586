package check

import (
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// mistakes warns about taints and labels that are valid, but that break the Node when the host joins.
func mistakes(sm *machine) (found []Finding) {
	for _, taint := range sm.Spec.NodeTaints {
		if isStartUpTaint(taint.Key) {
			found = append(found, warning("spec.nodeTaints has the start-up taint "+taint.Key+", which the controller adds again, so the Node stays empty",
				"move it to --taints in spec.bootstrapSpec.spec.args, or to the worker profile if args has --profile")...)
		}
	}
	if k0smotron.OverridesTaints(sm) {
		found = append(found, warning("--register-with-taints replaces the controller's taints, so pods can land before the Node is tainted",
			"use --taints in spec.bootstrapSpec.spec.args instead")...)
	}
	return append(found, rejectedLabels(sm)...)
}

// isStartUpTaint reports whether a taint is known to be removed by a component once that is ready on the
// Node. Cilium and the CSI drivers of AWS use the name agent-not-ready.
func isStartUpTaint(key string) bool {
	return strings.HasSuffix(key, "/agent-not-ready") || slices.Contains([]string{
		"cni.istio.io/not-ready", "node.cloudprovider.kubernetes.io/uninitialized", "node.cluster.x-k8s.io/uninitialized",
	}, key)
}
