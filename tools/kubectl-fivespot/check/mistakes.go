package check

import (
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// mistakes reports values that the API server accepts, but that protect no owner, or break the Node when
// the host joins.
func mistakes(sm *machine) (found []Finding) {
	for _, entry := range sm.Spec.KillIfCommands {
		if err := reclaim.CheckEntry(entry); err != nil {
			found = append(found, failure("spec.killIfCommands: "+printable(err.Error()), "correct the entry; until then, the machine does not join")...)
		}
	}
	if record, valid := hostprobe.RecordFor(sm, hostprobe.AddressOf(sm)); !valid {
		found = append(found, failure("the annotation host-key is not valid, so the machine does not join", explained(v1beta1.ReasonHostKeyMismatch))...)
	} else if record.String() == "" && sm.Annotations[v1beta1.HostKeyAnnotation] != "" {
		found = append(found, warning("the annotation host-key is for another address, so the next join trusts any host",
			"that join replaces the annotation; if a manifest in Git has it, correct it there")...)
	}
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
