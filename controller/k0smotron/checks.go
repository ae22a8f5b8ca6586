package k0smotron

import (
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/json"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// ProfileLabel is on the ConfigMaps in kube-system in which k0s publishes a worker profile, one for
// each minor version of Kubernetes. Its value is the name of the profile.
const ProfileLabel = "k0s.k0sproject.io/worker-profile"

// manifestsDelay is the time in which a new k0s is assumed to create all its DaemonSets.
const manifestsDelay = 5 * time.Minute

// Child has the objects of a child cluster that decide which checks its hosts need. A list that
// could not be read is empty.
type Child struct {
	DaemonSets []appsv1.DaemonSet
	// DefaultProfiles are the ConfigMaps of the worker profile "default".
	DefaultProfiles []corev1.ConfigMap
	// ProxyConfigs are the ConfigMaps of kube-proxy.
	ProxyConfigs []corev1.ConfigMap
}

// Checks adapts the checks of a host to its cluster.
type Checks struct {
	// Skipped is the result of SkippedChecks.
	Skipped []string
	// PodNetwork is the result of PodNetworkOf.
	PodNetwork hostscripts.PodNetwork
}

// SkippedChecks returns the checks of a host that are known not to apply to it or to its cluster.
func SkippedChecks(sm *v1beta1.ScheduledMachine, child Child, now time.Time) []string {
	var skipped []string
	rewritten := rewrittenFilters(sm, child.DaemonSets, now)
	if !rewritten.ipv4 {
		skipped = append(skipped, hostscripts.CheckIPv4Filter)
	}
	if !rewritten.ipv6 {
		skipped = append(skipped, hostscripts.CheckIPv6Filter)
	}
	if slices.ContainsFunc(child.DefaultProfiles, setsThresholds) {
		skipped = append(skipped, hostscripts.CheckDisk)
	}
	if NeverSavesFirewall(sm) {
		skipped = append(skipped, hostscripts.CheckSavedRules)
	}
	return skipped
}

// NeverSavesFirewall reports whether FirewallSavedAnnotation lifts the refusal FirewallUnlisted.
func NeverSavesFirewall(sm *v1beta1.ScheduledMachine) bool {
	return sm.Annotations[v1beta1.FirewallSavedAnnotation] == "never"
}

type families struct{ ipv4, ipv6 bool }

// rewrittenFilters returns the IP families whose table "filter" kube-router may rewrite.
func rewrittenFilters(sm *v1beta1.ScheduledMachine, daemonSets []appsv1.DaemonSet, now time.Time) families {
	if seen, found := kubeRouterIn(daemonSets); found {
		return seen
	}
	if declared, valid := declaredFamilies(sm); valid {
		return declared
	}
	if sm.Annotations[v1beta1.KubeRouterAnnotation] != "" {
		return families{ipv4: true, ipv6: true} // mistyped; it may announce a kube-router
	}
	complete := slices.ContainsFunc(daemonSets, func(d appsv1.DaemonSet) bool { return now.Sub(d.CreationTimestamp.Time) > manifestsDelay })
	return families{ipv4: !complete, ipv6: !complete}
}

func kubeRouterIn(daemonSets []appsv1.DaemonSet) (enabled families, found bool) {
	commands := routerCommands(daemonSets)
	for _, words := range commands {
		enabled.ipv4 = enabled.ipv4 || mayBeOn(words, "--enable-ipv4", true)
		enabled.ipv6 = enabled.ipv6 || mayBeOn(words, "--enable-ipv6", false)
	}
	return enabled, len(commands) > 0
}

func routerContainers(daemonSets []appsv1.DaemonSet) (containers []corev1.Container) {
	for _, daemonSet := range daemonSets {
		for _, container := range daemonSet.Spec.Template.Spec.Containers {
			if strings.Contains(container.Name+" "+container.Image, "kube-router") {
				containers = append(containers, container)
			}
		}
	}
	return containers
}

// routerCommands returns the words of the command line of each container of kube-router.
func routerCommands(daemonSets []appsv1.DaemonSet) (commands [][]string) {
	for _, container := range routerContainers(daemonSets) {
		commands = append(commands, commandOf(container))
	}
	return commands
}

func commandOf(container corev1.Container) []string {
	return strings.Fields(strings.Join(slices.Concat(container.Command, container.Args), " "))
}

// Router is what kube-router does in a child cluster.
type Router int

// Results of RouterOf.
const (
	RouterNotSeen Router = iota
	// RouterBesidePlugin only enforces NetworkPolicies or proxies Services. Pods are not on its bridge.
	RouterBesidePlugin
	// RouterRunsNetwork is the cluster's network plugin.
	RouterRunsNetwork
)

// RouterOf returns what the kube-router among some DaemonSets does.
func RouterOf(daemonSets []appsv1.DaemonSet) Router {
	router := RouterNotSeen
	for _, words := range routerCommands(daemonSets) {
		if mayBeOn(words, "--run-router", true) && mayBeOn(words, "--enable-cni", true) {
			return RouterRunsNetwork
		}
		router = RouterBesidePlugin
	}
	return router
}

// DeclaresRouter reports whether KubeRouterAnnotation names an IP family.
func DeclaresRouter(sm *v1beta1.ScheduledMachine) bool {
	declared, _ := declaredFamilies(sm)
	return declared != families{}
}

// mayBeOn returns the last value of a boolean flag. A value from a variable counts as true.
func mayBeOn(words []string, flag string, byDefault bool) bool {
	for _, word := range slices.Backward(words) {
		if name, value, _ := strings.Cut(strings.Trim(word, `"'`), "="); name == flag {
			on, err := strconv.ParseBool(value)
			return on || err != nil
		}
	}
	return byDefault
}

func declaredFamilies(sm *v1beta1.ScheduledMachine) (declared families, valid bool) {
	value := strings.ToLower(strings.Trim(sm.Annotations[v1beta1.KubeRouterAnnotation], " \t\r\n\"'"))
	declared, valid = map[string]families{
		"none": {}, "ipv4": {ipv4: true}, "ipv6": {ipv6: true}, "dualstack": {ipv4: true, ipv6: true},
	}[strings.ReplaceAll(value, "-", "")]
	return declared, valid
}

// ExplainRefusal returns the message of a refusal, and names a mistyped annotation that was meant to
// prevent it.
func ExplainRefusal(sm *v1beta1.ScheduledMachine, reason JoinRefusalReason) string {
	_, valid := declaredFamilies(sm)
	mistyped := !valid && sm.Annotations[v1beta1.KubeRouterAnnotation] != ""
	if byFirewall := reason == FirewallAtRisk || reason == FirewallUntested; byFirewall && mistyped {
		return "The annotation " + v1beta1.KubeRouterAnnotation + " is ignored: set it to none, ipv4, ipv6 or dual-stack. " + reason.Message()
	}
	return reason.Message()
}

// setsThresholds reports whether a worker profile replaces the kubelet's hard eviction thresholds.
func setsThresholds(profile corev1.ConfigMap) bool {
	var kubelet struct {
		EvictionHard map[string]string `json:"evictionHard"`
	}
	return json.Unmarshal([]byte(profile.Data["kubeletConfiguration"]), &kubelet) == nil && len(kubelet.EvictionHard) > 0
}
