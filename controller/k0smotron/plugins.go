package k0smotron

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// Plugin is the name of a network plugin. It never has text from a child cluster.
type Plugin string

// Results of OtherPlugin that have their own advice.
const (
	PluginCilium  Plugin = "Cilium"
	PluginUnknown Plugin = "a DaemonSet that can write to /etc/cni/net.d"
)

// addOns write CNI configuration, but leave the first interface of a pod to kube-router.
var addOns = regexp.MustCompile(`kube-router|multus|whereabouts|nv-ipam|sriov|spiderpool|istio|linkerd|kuma|kmesh|consul|merbridge|meshnet`)

// registry matches the host in an image reference, which says nothing about the program.
var registry = regexp.MustCompile(`^[^/]*[.:][^/]*/`)

// OtherPlugin returns the network plugin other than kube-router that a DaemonSet runs, or "". The container
// runtime uses the first file in /etc/cni/net.d, so an unknown program that can write there counts too,
// unless NetworkAddOnAnnotation declares it an add-on.
func OtherPlugin(daemonSet *appsv1.DaemonSet) Plugin {
	pod := &daemonSet.Spec.Template.Spec
	containers := slices.Concat(pod.InitContainers, pod.Containers)
	names := daemonSet.Name
	for _, container := range containers {
		if plugin := cmp.Or(knownPlugin(container.Name), knownPlugin(imageName(container.Image))); plugin != "" {
			return plugin
		}
		names += " " + container.Name + " " + registry.ReplaceAllString(container.Image, "")
	}
	isAddOn := addOns.MatchString(names) || daemonSet.Annotations[v1beta1.NetworkAddOnAnnotation] == "true"
	if writesNetworks(pod.Volumes, containers) && !isAddOn {
		return PluginUnknown
	}
	return ""
}

// knownPlugin returns the plugin whose container or image has a name, or "".
func knownPlugin(name string) Plugin {
	return map[string]Plugin{
		"cilium": PluginCilium, "cilium-agent": PluginCilium, "calico-node": "Calico", "flannel": "Flannel", "kube-flannel": "Flannel",
		"antrea-agent": "Antrea", "weave-kube": "Weave Net", "kube-ovn": "Kube-OVN",
	}[name]
}

// imageName returns the last part of an image's repository, which a registry mirror keeps.
func imageName(image string) string {
	image, _, _ = strings.Cut(image, "@")
	name, _, _ := strings.Cut(path.Base(image), ":")
	return name
}

// writesNetworks reports whether a container has a writable mount of the CNI configuration. A mount of /
// or /etc does not count, because monitoring agents have those.
func writesNetworks(volumes []corev1.Volume, containers []corev1.Container) bool {
	configuration := map[string]bool{}
	for _, volume := range volumes {
		configuration[volume.Name] = volume.HostPath != nil && slices.Contains([]string{"/etc/cni", "/etc/cni/net.d"}, path.Clean(volume.HostPath.Path))
	}
	return slices.ContainsFunc(containers, func(container corev1.Container) bool {
		return slices.ContainsFunc(container.VolumeMounts, func(mount corev1.VolumeMount) bool { return configuration[mount.Name] && !mount.ReadOnly })
	})
}

// LacksPodEgress reports whether a DaemonSet runs a kube-router that carries the traffic of pods, and is
// not known to masquerade it. The value of a variable is not known.
func LacksPodEgress(daemonSet *appsv1.DaemonSet) bool {
	const flag = "--enable-pod-egress"
	alone := []appsv1.DaemonSet{*daemonSet}
	isVariable := func(word string) bool { return strings.Contains(word, flag+"=") && strings.Contains(word, "$") }
	return RouterOf(alone) == RouterRunsNetwork && slices.ContainsFunc(routerCommands(alone), func(words []string) bool {
		return !mayBeOn(words, flag, true) || slices.ContainsFunc(words, isVariable)
	})
}
