package scheduledmachine

import (
	"context"
	"errors"
	"slices"
	"strings"

	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// awaitingSettings begins the message while the checks of a new Machine are unknown.
const awaitingSettings = "Waiting to read which checks the host needs: "

// hostChecks returns how the host of a new Machine is checked. After an error, the result is that for
// a child cluster of which nothing is known.
func hostChecks(ctx context.Context, s *scope) (k0smotron.Checks, error) {
	if !k0smotron.GetsJoinCheck(s.sm) {
		return k0smotron.Checks{}, nil
	}
	child, err := readChildSettings(ctx, s)
	return k0smotron.Checks{Skipped: k0smotron.SkippedChecks(s.sm, child, s.now), PodNetwork: k0smotron.PodNetworkOf(child, s.cluster)}, err
}

// readChildSettings returns no error for a child cluster without a connection.
func readChildSettings(ctx context.Context, s *scope) (k0smotron.Child, error) {
	if s.child == nil {
		return k0smotron.Child{}, nil
	}
	return s.child.Settings(ctx)
}

// awaitChildSettings returns the wait after an error of hostChecks. A failed read frees the place in the
// join queue, which the hosts of other clusters need.
func awaitChildSettings(ctx context.Context, s *scope, err error) wait {
	message := awaitingSettings + childcluster.Explain(err).Error()
	if errors.Is(err, childcluster.ErrReading) {
		return wait{message: message, until: s.after(slowReadInterval), inJoinQueue: true}
	}
	ctrl.LoggerFrom(ctx).V(1).Info("Reading the settings of the child cluster failed", "cause", err.Error())
	return wait{message: message, until: s.after(protectionInterval)}
}

func (s *scope) awaitsChildSettings() bool {
	return strings.HasPrefix(s.waiting.message, awaitingSettings)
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
	checks, err := hostChecks(ctx, s)
	return err == nil && slices.ContainsFunc(checks.Skipped, func(check string) bool { return !slices.Contains(recorded, check) })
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
	child, err := readChildSettings(ctx, s)
	network := k0smotron.DescribePodNetwork(k0smotron.PodNetworkOf(child, s.cluster))
	return err == nil && len(child.DaemonSets) > 0 && network != s.machine.GetAnnotations()[v1beta1.PodNetworkAnnotation]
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
	if !exceeds(k0smotron.SkippedChecks(s.sm, k0smotron.Child{}, s.now)) {
		return false
	}
	checks, err := hostChecks(ctx, s)
	if errors.Is(err, childcluster.ErrReading) {
		return false
	}
	return exceeds(checks.Skipped) // a child cluster that cannot be read overrules nothing
}
