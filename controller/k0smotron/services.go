package k0smotron

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	netutils "k8s.io/utils/net"
)

// serviceCIDRs returns hostscripts.PodNetwork.ServiceCIDRs from the flags of kube-router. It ignores other
// namespaces than kube-system, because the ranges become firewall rules, and tenants can create DaemonSets.
func serviceCIDRs(daemonSets []appsv1.DaemonSet) string {
	ofTenant := func(daemonSet appsv1.DaemonSet) bool { return daemonSet.Namespace != metav1.NamespaceSystem }
	words := slices.Concat(routerCommands(slices.DeleteFunc(slices.Clone(daemonSets), ofTenant))...)
	list := withoutQuotes(strings.Join(valuesOf("--service-cluster-ip-range", words), ","))
	var ranges []string
	for value := range strings.SplitSeq(list, ",") {
		if _, cidr, err := netutils.ParseCIDRSloppy(value); err == nil {
			ranges = append(ranges, cidr.String())
		}
	}
	return strings.Join(ranges, ",")
}
