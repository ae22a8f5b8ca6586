package scheduledmachine

import (
	"slices"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// hostChecks returns how the host of a new Machine is checked. Without a connection or after a failed
// read, the result is that for a child cluster of which nothing is known.
func (s *scope) hostChecks() k0smotron.Checks {
	if !k0smotron.GetsJoinCheck(s.sm) {
		return k0smotron.Checks{}
	}
	child := s.reading.Settings
	return k0smotron.Checks{Skipped: k0smotron.SkippedChecks(s.sm, child, s.now), PodNetwork: k0smotron.PodNetworkOf(child, s.cluster)}
}

// skipsMoreChecks reports whether the host has failed a check that can be skipped, and a new Machine
// would skip a check that this one makes.
func skipsMoreChecks(s *scope) bool {
	reason, _ := k0smotron.JoinRefusal(s.joinFailure())
	skippable := []k0smotron.JoinRefusalReason{k0smotron.FirewallAtRisk, k0smotron.FirewallUntested, k0smotron.FirewallUnlisted, k0smotron.DiskFull}
	if !slices.Contains(skippable, reason) {
		return false
	}
	recorded := strings.Fields(s.machine.GetAnnotations()[v1beta1.SkippedChecksAnnotation])
	isNew := func(check string) bool { return !slices.Contains(recorded, check) }
	return s.reading.SettingsErr == nil && slices.ContainsFunc(s.hostChecks().Skipped, isNew)
}

// podNetworkChanged reports whether the host has failed a check that depends on the cluster's network,
// and a new Machine would be checked for another one. An unreadable cluster has not changed; otherwise
// a timeout would let the host join unchecked.
func podNetworkChanged(s *scope) bool {
	reason, _ := k0smotron.JoinRefusal(s.joinFailure())
	dependsOnNetwork := reason == k0smotron.FirewallAtRisk || reason == k0smotron.PortInUse
	if !dependsOnNetwork || len(s.reading.Settings.DaemonSets) == 0 {
		return false
	}
	return k0smotron.DescribePodNetwork(s.hostChecks().PodNetwork) != s.machine.GetAnnotations()[v1beta1.PodNetworkAnnotation]
}

// skipsDeclaredCheck reports whether the Machine skips a test of the firewall that the annotations now
// ask for. The child cluster can overrule KubeRouterAnnotation, unless it cannot be read. While a read
// is under way, readChildConfig postpones the reconcile before this is called.
func skipsDeclaredCheck(s *scope) bool {
	recorded := strings.Fields(s.machine.GetAnnotations()[v1beta1.SkippedChecksAnnotation])
	if slices.Contains(recorded, hostscripts.CheckSavedRules) && !k0smotron.NeverSavesFirewall(s.sm) {
		return true
	}
	if s.sm.Annotations[v1beta1.KubeRouterAnnotation] == "" {
		return false
	}
	wanted, declared := s.hostChecks().Skipped, k0smotron.SkippedChecks(s.sm, k0smotron.Child{}, s.now)
	exceeds := func(allowed []string) bool {
		return slices.ContainsFunc(recorded, func(check string) bool { return check != hostscripts.CheckDisk && !slices.Contains(allowed, check) })
	}
	return exceeds(declared) && exceeds(wanted)
}
