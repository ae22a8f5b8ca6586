package k0smotron

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func TestPodNetworkOf_HasTheServiceRangesOfKubeRouter(t *testing.T) {
	const flag = "--service-cluster-ip-range"
	for name, test := range map[string]struct{ namespace, arguments, want string }{
		"defaults of k0s": {"kube-system", "--run-router=true " + flag + "=10.96.0.0/12", "10.96.0.0/12"},
		"dual stack":      {"kube-system", flag + "=FD01::/108,10.96.0.0/12", "fd01::/108,10.96.0.0/12"},
		"repeated":        {"kube-system", flag + " '10.96.0.1/12' " + flag + "=fd01::/108", "10.96.0.0/12,fd01::/108"},
		"no flag":         {"kube-system", "--run-router=true", ""},
		"a variable":      {"kube-system", flag + "=$(SERVICES)", ""},
		"not a range":     {"kube-system", flag + "=10.96.0.256/12,10.96.0.0/12;flush", ""},
		"a tenant's":      {"tenant", flag + "=0.0.0.0/0", ""},
	} {
		var router appsv1.DaemonSet
		router.Namespace = test.namespace
		router.Spec.Template.Spec.Containers = []corev1.Container{{Name: "kube-router", Args: strings.Fields(test.arguments)}}
		require.Equal(t, test.want, PodNetworkOf(Child{DaemonSets: []appsv1.DaemonSet{router}}, nil).ServiceCIDRs, name)
	}
}
