package k0smotron

import (
	"regexp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"
)

// MinRouterVersion is the first kube-router whose firewall restores only its own chains.
const MinRouterVersion = "2.12.1"

// deferralLimit is the longest time for which a new Node should wait for BGP peers that do not answer.
const deferralLimit = time.Minute

// DeletesOwnersRules reports whether a kube-router among some DaemonSets is known to save and restore the
// host's whole table "filter". That deletes the rules which another program adds in between.
func DeletesOwnersRules(daemonSets []appsv1.DaemonSet) bool {
	return slices.ContainsFunc(routerContainers(daemonSets), func(container corev1.Container) bool {
		return isRouterBefore(container.Image, MinRouterVersion) && mayBeOn(commandOf(container), "--run-firewall", true)
	})
}

// isRouterBefore reports whether the tag of an image shows a kube-router before a version. k0s always
// writes a tag, such as v2.7.1-iptables1.8.11-0, which a digest may follow.
func isRouterBefore(image, limit string) bool {
	tag := regexp.MustCompile(`kube-router:v?(\d+\.\d+(\.\d+)?)`).FindStringSubmatch(image)
	if tag == nil {
		return false
	}
	first := version.MustParseGeneric(limit)
	if tag[2] == "" { // a tag such as v2.12 can stand for any patch release
		first = first.WithPatch(0)
	}
	parsed, err := version.ParseGeneric(tag[1])
	return err == nil && parsed.LessThan(first)
}

// DefersRoutes reports whether a kube-router among some DaemonSets is known to leave a new Node without
// routes for over a minute while another Node is off. It is false unless the flags describe a full mesh
// without external peers.
func DefersRoutes(daemonSets []appsv1.DaemonSet) bool {
	return slices.ContainsFunc(routerCommands(daemonSets), func(words []string) bool {
		waitsForPeers := mayBeOn(words, "--bgp-graceful-restart", false)
		onlyNodes := isFullMesh(words) && lastValue(words, "--peer-router-ips") == ""
		return waitsForPeers && onlyNodes && deferralTime(words) > deferralLimit
	})
}

// deferralTime returns how long a new Node waits for its peers, or 0 for a value from a variable.
func deferralTime(words []string) time.Duration {
	value := lastValue(words, "--bgp-graceful-restart-deferral-time")
	if value == "" {
		return 6 * time.Minute // kube-router's default
	}
	deferral, _ := time.ParseDuration(value)
	return deferral
}

// HasExternalPeers reports whether the annotations of a Node give its kube-router BGP peers outside the
// cluster.
func HasExternalPeers(node *corev1.Node) bool {
	return node.Annotations["kube-router.io/peers"] != "" || node.Annotations["kube-router.io/peer.ips"] != ""
}
