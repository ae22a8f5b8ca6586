package capi

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// BootstrapReady reports whether the bootstrap data of a Machine exists. If not, why is Cluster
// API's message, if any.
func BootstrapReady(machine *unstructured.Unstructured) (ready bool, why string) {
	return isTrue(machine, "bootstrapReady") || isTrue(machine, "initialization", "bootstrapDataSecretCreated"),
		conditionMessage(machine, "BootstrapReady", "BootstrapConfigReady")
}

// InfrastructureReady reports whether the host of a Machine is set up. If not, why is Cluster API's
// message, if any.
//
// A restore or `clusterctl move` drops the status, and k0smotron does not report a RemoteMachine with
// a providerID as provisioned again. So spec.providerID counts, too: Cluster API copies it to the
// Machine only after the host was set up.
func InfrastructureReady(machine *unstructured.Unstructured) (ready bool, why string) {
	providerID, _, _ := unstructured.NestedString(machine.Object, "spec", "providerID")
	return providerID != "" || isTrue(machine, "infrastructureReady") || isTrue(machine, "initialization", "infrastructureProvisioned"),
		conditionMessage(machine, "InfrastructureReady")
}

// isTrue returns a boolean field of the status. v1beta1 and v1beta2 use different names.
func isTrue(machine *unstructured.Unstructured, path ...string) bool {
	value, _, _ := unstructured.NestedBool(machine.Object, append([]string{"status"}, path...)...)
	return value
}

// conditionMessage returns the message of the first of these conditions that exists and is not
// True.
func conditionMessage(machine *unstructured.Unstructured, kinds ...string) string {
	conditions, _, _ := unstructured.NestedSlice(machine.Object, "status", "conditions")
	for _, c := range conditions {
		condition, ok := c.(map[string]any)
		kind, _ := condition["type"].(string)
		if message, _ := condition["message"].(string); ok && slices.Contains(kinds, kind) && condition["status"] != "True" {
			return message
		}
	}
	return ""
}
