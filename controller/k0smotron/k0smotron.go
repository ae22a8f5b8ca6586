// Package k0smotron has what the controller knows about k0s, and about k0smotron's kinds
// K0sWorkerConfig and RemoteMachine. Objects of other providers pass unchanged. It does no I/O.
package k0smotron

import (
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// ExtendBootstrap adds the Node's taints to a bootstrap object, and the check of the host if
// GetsJoinCheck is true.
func ExtendBootstrap(sm *v1beta1.ScheduledMachine, bootstrap *unstructured.Unstructured) {
	ExtendBootstrapWith(sm, bootstrap, Checks{})
}

// ExtendBootstrapWith is ExtendBootstrap for a cluster whose needs are known.
func ExtendBootstrapWith(sm *v1beta1.ScheduledMachine, bootstrap *unstructured.Unstructured, checks Checks) {
	addTaints(sm, bootstrap)
	if GetsJoinCheck(sm) {
		addJoinCommand(sm, bootstrap, checks)
	}
}

// ExtendInfrastructure adds the clean-up commands to an infrastructure object if GetsCleanUp is true.
func ExtendInfrastructure(sm *v1beta1.ScheduledMachine, infrastructure *unstructured.Unstructured) {
	if GetsCleanUp(sm) {
		addCleanUpCommands(sm, infrastructure)
	}
}

// MachineAnnotations returns the record of how the host of a new Machine is set up.
func MachineAnnotations(sm *v1beta1.ScheduledMachine) map[string]string {
	return map[string]string{
		v1beta1.SystemHostnameAnnotation:      strconv.FormatBool(UsesSystemHostname(sm)),
		v1beta1.CleansPodsAnnotation:          strconv.FormatBool(GetsCleanUp(sm)),
		v1beta1.JoinCheckAnnotation:           joinCheck(sm),
		v1beta1.GuardTakesDeletionsAnnotation: strconv.FormatBool(GetsJoinCheck(sm)),
	}
}

// GuardTakesDeletions reports whether a Machine records a guard that kills the pods when the agent
// reports the deletion of the Node.
func GuardTakesDeletions(machine *unstructured.Unstructured) bool {
	return machine.GetAnnotations()[v1beta1.GuardTakesDeletionsAnnotation] == "true"
}

// UsesSystemHostname reports whether k0smotron names the Node after the host. Otherwise the Node
// has the name of the Machine.
func UsesSystemHostname(sm *v1beta1.ScheduledMachine) bool {
	return specOf(sm.Spec.BootstrapSpec)["useSystemHostname"] == true
}

// NeedsSystemHostname reports whether the kubelet's --hostname-override gives the Node another name
// than its Machine, although useSystemHostname is not set. The controller does not change such a Node.
func NeedsSystemHostname(sm *v1beta1.ScheduledMachine) bool {
	const override = "--hostname-override"
	_, flags := splitArguments(specOf(sm.Spec.BootstrapSpec))
	// k0s converts the name to lower case, and uses the host's name if the value is empty.
	renames := strings.Contains(flags, override) && !strings.EqualFold(option(flags, override, ".*"), sm.Name)
	return renames && isKind(sm.Spec.BootstrapSpec, workerConfigKind) && !UsesSystemHostname(sm)
}

// KeepsHostname reports whether a Machine was created with useSystemHostname. Machines of earlier
// versions have no record of it; for them it returns the current value of the spec.
func KeepsHostname(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) bool {
	if made, err := strconv.ParseBool(machine.GetAnnotations()[v1beta1.SystemHostnameAnnotation]); err == nil {
		return made
	}
	return UsesSystemHostname(sm)
}

// specOf returns the spec of a template, or nil if it is no object.
func specOf(template v1beta1.ObjectTemplate) (spec map[string]any) {
	if json.Unmarshal(template.Spec.Raw, &spec) != nil {
		return nil
	}
	return spec
}
