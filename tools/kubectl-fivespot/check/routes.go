package check

import (
	"context"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// routes warns if a host that joins would wait long for the BGP sessions of hosts that sleep.
func (c cluster) routes(ctx context.Context, nodes map[string]node) []Finding {
	if slices.ContainsFunc(slices.Collect(maps.Values(nodes)), func(n node) bool { return n.hasExternalPeers }) {
		return nil
	}
	daemonSets, err := c.DaemonSets(ctx, metav1.NamespaceSystem)
	if err != nil || !k0smotron.DefersRoutes(daemonSets) {
		return nil // other checks report DaemonSets that cannot be read
	}
	return warning("while a lent host sleeps, a host that joins "+c.title()+" has no DNS or Services for minutes, "+
		"because kube-router's bgp-graceful-restart-deferral-time is not set or over a minute", "set it to 10s: see "+protection.RouterGuide)
}
