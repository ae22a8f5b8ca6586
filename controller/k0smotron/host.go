package k0smotron

import (
	"cmp"
	"slices"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// Kinds of k0smotron for a host that it manages over SSH.
const (
	workerConfigKind  = "K0sWorkerConfig.bootstrap.cluster.x-k8s.io"
	remoteMachineKind = "RemoteMachine.infrastructure.cluster.x-k8s.io"
)

const defaultSSHPort = 22

// GetsJoinCheck reports whether the host is checked before it joins. This requires a K0sWorkerConfig for
// Linux and a RemoteMachine that k0smotron reaches over SSH, without a pool and without a
// provisionJob.
func GetsJoinCheck(sm *v1beta1.ScheduledMachine) bool {
	bootstrap, remote := specOf(sm.Spec.BootstrapSpec), specOf(sm.Spec.InfrastructureSpec)
	if bootstrap == nil || remote == nil {
		return false
	}
	platform, _, _ := unstructured.NestedString(bootstrap, "provisioner", "platform")
	return isKind(sm.Spec.BootstrapSpec, workerConfigKind) && platform != "windows" &&
		isKind(sm.Spec.InfrastructureSpec, remoteMachineKind) && isEmpty(remote["pool"]) && isEmpty(remote["provisionJob"])
}

// GetsCleanUp reports whether a new Machine gets clean-up commands that kill the processes of its
// pods, so that its deletion need not wait for the kubelet. This is the case if GetsJoinCheck is true
// and the user gives no clean-up commands. For an existing Machine use CleanUpKillsPods.
func GetsCleanUp(sm *v1beta1.ScheduledMachine) bool {
	return GetsJoinCheck(sm) && isEmpty(specOf(sm.Spec.InfrastructureSpec)[cleanUpField(sm.Spec.InfrastructureSpec)])
}

// CleanUpKillsPods reports whether an existing Machine was created with these clean-up commands.
func CleanUpKillsPods(machine *unstructured.Unstructured) bool {
	killsPods, err := strconv.ParseBool(machine.GetAnnotations()[v1beta1.CleansPodsAnnotation])
	return err == nil && killsPods
}

// JoinCheckOutdated reports whether spec.killIfCommands or spec.lendWhileLocked has changed since the
// Machine was created, so that its host has an outdated check.
func JoinCheckOutdated(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) bool {
	storedHash, known := machine.GetAnnotations()[v1beta1.JoinCheckAnnotation]
	return known && storedHash != joinCheck(sm)
}

func joinCheck(sm *v1beta1.ScheduledMachine) string {
	hash := reclaim.ConfigFor(sm.Spec.KillIfCommands).Hash()
	if sm.Spec.LendWhileLocked {
		return hash + "-lend-while-locked"
	}
	return hash
}

// SSHAddress returns the address at which k0smotron reaches the host of an infrastructure object
// over SSH. ok is false for other kinds, with a provisionJob, and for a pool machine without an
// address.
func SSHAddress(infrastructure *unstructured.Unstructured) (host string, port int, ok bool) {
	spec, _, _ := unstructured.NestedMap(infrastructure.Object, "spec")
	host, _ = spec["address"].(string)
	number, _ := spec["port"].(int64)
	ok = infrastructure.GroupVersionKind().GroupKind().String() == remoteMachineKind && host != "" && isEmpty(spec["provisionJob"])
	return host, int(cmp.Or(number, defaultSSHPort)), ok
}

// addJoinCommand adds the files of the host check before the user's files, its commands around
// the user's commands, and the kubelet's flags.
func addJoinCommand(sm *v1beta1.ScheduledMachine, bootstrap *unstructured.Unstructured, checks Checks) {
	spec := bootstrap.Object["spec"].(map[string]any)
	join := joinOf(sm, spec)
	before, after := "preK0sCommands", "postK0sCommands"
	if bootstrap.GroupVersionKind().Version == "v1beta1" {
		before, after = "preStartCommands", "postStartCommands"
	}
	join.SkippedChecks = slices.Concat(checks.Skipped, firewallsNamedIn(spec[before], spec[after]))
	join.PodNetwork, join.NodeIPs = checks.PodNetwork, nodeIPs(spec, spec[before], spec[after])
	join.Files, join.Secrets = stageFiles(spec)
	join.Modes, join.Owners = closeUploads(spec)
	addKubeletFlags(spec, join)
	addNetworkLabels(sm, bootstrap)
	var files []any
	for _, file := range hostscripts.JoinFiles(join) {
		files = append(files, map[string]any{"path": file.Path, "content": file.Content, "permissions": file.Permissions})
	}
	if userFiles, ok := listOf(spec, "files"); ok {
		spec["files"] = slices.Concat(files, userFiles)
	}
	if userCommands, ok := listOf(spec, before); ok {
		if isDedicated(sm) {
			userCommands = append(userCommands, hostscripts.AddressCommand)
		}
		spec[before] = slices.Concat([]any{hostscripts.JoinCommand}, userCommands, []any{hostscripts.DownloadCommand})
	}
	if userCommands, ok := listOf(spec, after); ok {
		spec[after] = slices.Concat(userCommands, []any{hostscripts.StartedCommand})
	}
}

func addCleanUpCommands(sm *v1beta1.ScheduledMachine, remoteMachine *unstructured.Unstructured) {
	var commands []any
	for _, command := range hostscripts.CleanUpCommands(clusterOf(sm) + "/" + sm.Name) {
		commands = append(commands, command)
	}
	remoteMachine.Object["spec"].(map[string]any)[cleanUpField(sm.Spec.InfrastructureSpec)] = commands
}

func cleanUpField(template v1beta1.ObjectTemplate) string {
	if schema.FromAPIVersionAndKind(template.APIVersion, template.Kind).Version == "v1beta1" {
		return "customCleanUpCommands"
	}
	return "cleanUpCommands"
}

func isKind(template v1beta1.ObjectTemplate, kind string) bool {
	return schema.FromAPIVersionAndKind(template.APIVersion, template.Kind).GroupKind().String() == kind
}

// isEmpty reports whether a field is absent, an empty string or an empty list.
func isEmpty(field any) bool {
	list, isList := field.([]any)
	emptyList := isList && len(list) == 0
	return field == nil || field == "" || emptyList
}

// listOf returns a list that may be absent. ok is false if the field has another type, which the
// API server rejects.
func listOf(spec map[string]any, field string) (list []any, ok bool) {
	list, ok = spec[field].([]any)
	return list, ok || spec[field] == nil
}
