package scheduledmachine

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// childSettingsTimeout is short, because most hosts also pass the checks that they could skip.
const childSettingsTimeout = 2 * time.Second

// hostChecks returns how the host of a new Machine is checked.
func hostChecks(ctx context.Context, s *scope) k0smotron.Checks {
	if !k0smotron.GetsJoinCheck(s.sm) {
		return k0smotron.Checks{}
	}
	child := readChildSettings(ctx, s.child)
	return k0smotron.Checks{Skipped: k0smotron.SkippedChecks(s.sm, child, s.now), PodNetwork: k0smotron.PodNetworkOf(child, s.cluster)}
}

// readChildSettings reads from the API server. A watch would need rights that a limited kubeconfig
// may lack.
func readChildSettings(ctx context.Context, child *childcluster.Connection) k0smotron.Child {
	if child == nil {
		return k0smotron.Child{}
	}
	ctx, cancel := context.WithTimeout(ctx, childSettingsTimeout)
	defer cancel()
	var daemonSets appsv1.DaemonSetList
	var profiles, proxies corev1.ConfigMapList
	system := client.InNamespace(metav1.NamespaceSystem)
	err := child.Do(ctx, func(ctx context.Context) error {
		return errors.Join(child.Client.List(ctx, &daemonSets),
			child.Client.List(ctx, &profiles, system, client.MatchingLabels{k0smotron.ProfileLabel: "default"}),
			child.Client.List(ctx, &proxies, system, client.MatchingLabels{"k8s-app": "kube-proxy"}))
	})
	if err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("Cannot read which checks of the host apply to the child cluster", "cause", childcluster.Explain(err))
	}
	return k0smotron.Child{DaemonSets: daemonSets.Items, DefaultProfiles: profiles.Items, ProxyConfigs: proxies.Items}
}

// skipsMoreChecks reports whether the host has failed a check that can be skipped, and a new Machine
// would skip a check that this one makes.
func skipsMoreChecks(ctx context.Context, s *scope) bool {
	reason, _ := k0smotron.JoinRefusal(s.joinFailure())
	skippable := []k0smotron.JoinRefusalReason{k0smotron.FirewallAtRisk, k0smotron.FirewallUntested, k0smotron.FirewallUnlisted, k0smotron.DiskFull}
	if !slices.Contains(skippable, reason) {
		return false
	}
	recorded := strings.Fields(s.machine.GetAnnotations()[v1beta1.SkippedChecksAnnotation])
	return slices.ContainsFunc(hostChecks(ctx, s).Skipped, func(check string) bool { return !slices.Contains(recorded, check) })
}

// podNetworkChanged reports whether the host has failed a check that depends on the cluster's network,
// and a new Machine would be checked for another one. An unreadable cluster has not changed; otherwise
// a timeout would let the host join unchecked.
func podNetworkChanged(ctx context.Context, s *scope) bool {
	reason, _ := k0smotron.JoinRefusal(s.joinFailure())
	dependsOnNetwork := reason == k0smotron.FirewallAtRisk || reason == k0smotron.PortInUse
	if !dependsOnNetwork || !k0smotron.GetsJoinCheck(s.sm) {
		return false
	}
	child := readChildSettings(ctx, s.child)
	network := k0smotron.DescribePodNetwork(k0smotron.PodNetworkOf(child, s.cluster))
	return len(child.DaemonSets) > 0 && network != s.machine.GetAnnotations()[v1beta1.PodNetworkAnnotation]
}

// skipsDeclaredCheck reports whether the Machine skips a test of the firewall that the annotations now
// ask for. The child cluster can overrule KubeRouterAnnotation, and is only read if the two differ.
func skipsDeclaredCheck(ctx context.Context, s *scope) bool {
	recorded := strings.Fields(s.machine.GetAnnotations()[v1beta1.SkippedChecksAnnotation])
	if slices.Contains(recorded, hostscripts.CheckSavedRules) && !k0smotron.NeverSavesFirewall(s.sm) {
		return true
	}
	if s.sm.Annotations[v1beta1.KubeRouterAnnotation] == "" {
		return false
	}
	exceeds := func(allowed []string) bool {
		return slices.ContainsFunc(recorded, func(check string) bool { return check != hostscripts.CheckDisk && !slices.Contains(allowed, check) })
	}
	return exceeds(k0smotron.SkippedChecks(s.sm, k0smotron.Child{}, s.now)) && exceeds(hostChecks(ctx, s).Skipped)
}
