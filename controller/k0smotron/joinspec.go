package k0smotron

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// JoinSpec returns a hash of the fields that decide whether a host can be set up.
func JoinSpec(sm *v1beta1.ScheduledMachine) string { return joinSpecWith(sm, machineVersion(sm)) }

// HasJoinSpec reports whether a Machine was created with the present JoinSpec. Up to 2.0.3, the hash
// lacks the version, which is then compared with the Machine's own. Cluster API adds a missing "v" to that.
func HasJoinSpec(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) bool {
	recorded := machine.GetAnnotations()[v1beta1.JoinSpecAnnotation]
	version, _, _ := unstructured.NestedString(machine.Object, "spec", "version")
	sameVersion := strings.TrimPrefix(version, "v") == strings.TrimPrefix(machineVersion(sm), "v")
	return recorded == JoinSpec(sm) || sameVersion && recorded == joinSpecWith(sm, "")
}

// machineVersion returns spec.machineTemplate.version, unless the deprecated version of the
// K0sWorkerConfig overrides it.
func machineVersion(sm *v1beta1.ScheduledMachine) string {
	if sm.Spec.MachineTemplate == nil || !isEmpty(specOf(sm.Spec.BootstrapSpec)["version"]) {
		return ""
	}
	return sm.Spec.MachineTemplate.Version
}

// joinSpecWith hashes later fields only if they are set, so that other machines keep the hash that
// released versions stored.
func joinSpecWith(sm *v1beta1.ScheduledMachine, version string) string {
	spec := sm.Spec
	fields := []any{
		specOf(spec.BootstrapSpec), specOf(spec.InfrastructureSpec), spec.Isolation(), spec.HostPriority, spec.MemoryReserve,
	}
	if isDedicated(sm) {
		fields = append(fields, spec.HostNetworking)
	}
	if version != "" {
		fields = append(fields, version)
	}
	data, _ := json.Marshal(fields) // all of it was JSON
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}
