package check

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// ports warns if kube-router serves its metrics on the default port of k0s, which developers use, too.
// It reads the DaemonSet, so that it warns before the first host joins.
func (c cluster) ports(ctx context.Context, machines []*machine) []Finding {
	sharesPorts := func(sm *machine) bool { return !k0smotron.HasOwnNetwork(sm) }
	if len(machines) > 0 && !slices.ContainsFunc(machines, sharesPorts) {
		return nil
	}
	// A kubeconfig with the least rights for the controller may at most list DaemonSets.
	list, err := c.api.AppsV1().DaemonSets(metav1.NamespaceSystem).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=kube-router"})
	if apierrors.IsForbidden(err) {
		return nil // reported with the agent's DaemonSet
	} else if err != nil {
		return c.unchecked("DaemonSets", err)
	}
	if k0smotron.MetricsPort(list.Items) != "8080" {
		return nil
	}
	return warning("kube-router of "+c.title()+" needs port 8080 of each host, so a host refuses to join while that port is in use",
		"set spec.network.kuberouter.metricsPort to 0 in the cluster's k0sConfig (docs/start/workstation.md#ports-and-firewall)"+orDedicated(machines...))
}
