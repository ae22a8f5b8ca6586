package capi

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// BootstrapReady reports whether the bootstrap data of a Machine exists. If not, why is Cluster
// API's message, if any.
func BootstrapReady(machine *unstructured.Unstructured) (ready bool, why string) {
	return initialized(machine, "bootstrapDataSecretCreated"), unmetMessage(machine, "BootstrapConfigReady")
}

// InfrastructureReady reports whether the host of a Machine is set up. If not, why is Cluster API's
// message, if any.
//
// A restore or `clusterctl move` drops the status, and k0smotron does not report a RemoteMachine with
// a providerID as provisioned again. So spec.providerID counts, too: Cluster API copies it to the
// Machine only after the host was set up.
func InfrastructureReady(machine *unstructured.Unstructured) (ready bool, why string) {
	providerID, _, _ := unstructured.NestedString(machine.Object, "spec", "providerID")
	return providerID != "" || initialized(machine, "infrastructureProvisioned"),
		unmetMessage(machine, "InfrastructureReady")
}

// initialized returns a field of status.initialization.
func initialized(machine *unstructured.Unstructured, field string) bool {
	value, _, _ := unstructured.NestedBool(machine.Object, "status", "initialization", field)
	return value
}

// unmetMessage returns the message of a condition unless the condition is True.
func unmetMessage(machine *unstructured.Unstructured, kind string) string {
	if message, isTrue := condition(machine, kind); !isTrue {
		return message
	}
	return ""
}

// condition returns the message of a condition, and whether the condition is True.
func condition(machine *unstructured.Unstructured, kind string) (message string, isTrue bool) {
	conditions, _, _ := unstructured.NestedSlice(machine.Object, "status", "conditions")
	for _, entry := range conditions {
		if fields, _ := entry.(map[string]any); fields["type"] == kind {
			message, _ = fields["message"].(string)
			return message, fields["status"] == "True"
		}
	}
	return "", false
}
