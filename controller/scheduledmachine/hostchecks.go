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

// skippedChecks returns the checks that the host of a new Machine does not need.
func skippedChecks(ctx context.Context, s *scope) []string {
	if !k0smotron.GetsJoinCheck(s.sm) {
		return nil
	}
	return k0smotron.SkippedChecks(s.sm, readChildSettings(ctx, s.child), s.now)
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
	var profiles corev1.ConfigMapList
	err := child.Do(ctx, func(ctx context.Context) error {
		return errors.Join(child.Client.List(ctx, &daemonSets),
			child.Client.List(ctx, &profiles, client.InNamespace(metav1.NamespaceSystem), client.MatchingLabels{k0smotron.ProfileLabel: "default"}))
	})
	if err != nil {
		ctrl.LoggerFrom(ctx).V(1).Info("Cannot read which checks of the host apply to the child cluster", "cause", childcluster.Explain(err))
	}
	return k0smotron.Child{DaemonSets: daemonSets.Items, DefaultProfiles: profiles.Items}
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
	return slices.ContainsFunc(skippedChecks(ctx, s), func(check string) bool { return !slices.Contains(recorded, check) })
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
	return exceeds(k0smotron.SkippedChecks(s.sm, k0smotron.Child{}, s.now)) && exceeds(skippedChecks(ctx, s))
}
