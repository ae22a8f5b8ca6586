package k0smotron

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func daemonSetOf(container corev1.Container) (daemonSet appsv1.DaemonSet) {
	daemonSet.Spec.Template.Spec.Containers = []corev1.Container{container}
	return daemonSet
}

func TestAdminAPIOf_FollowsTheVersionAndTheFlags(t *testing.T) {
	const (
		k0s     = "quay.io/k0sproject/kube-router:"
		of133   = k0s + "v2.5.0-iptables1.8.11-0"
		of135   = k0s + "v2.7.1-iptables1.8.11-k0s.3"
		of136   = k0s + "v2.10.0-iptables1.8.13-k0s.0"
		port    = "--gobgp-admin-port"
		address = "--gobgp-admin-address"
	)
	for name, test := range map[string]struct {
		image, arguments string
		want             AdminAPI
	}{
		"k0s 1.29":                {k0s + "v1.6.1-iptables1.8.9-0", "", AdminAPIOpenByDefault},
		"k0s 1.33":                {of133, "", AdminAPIOpenByDefault},
		"k0s 1.33 lacks the flag": {of133, port + "=0", AdminAPIOpenByDefault},
		"k0s 1.34":                {k0s + "v2.6.1-iptables1.8.11-0", "", AdminAPIOpenByDefault},
		"k0s 1.35":                {of135, "", AdminAPIOpenByDefault},
		"k0s 1.36":                {of136, "", AdminAPINotOpen},
		"2.8":                     {"cloudnativelabs/kube-router:v2.8.1", "", AdminAPIOpenByDefault},
		"2.9":                     {"cloudnativelabs/kube-router:v2.9.0", "", AdminAPINotOpen},
		"3.0":                     {"kube-router:v3.0.0", "", AdminAPINotOpen},
		"a mirror and a digest":   {"mirror.example.org:5000/kube-router:2.7.1@sha256:0a", "", AdminAPIOpenByDefault},
		"only a digest":           {"quay.io/k0sproject/kube-router@sha256:0a", "", AdminAPINotOpen},
		"no version":              {"kube-router:latest", "", AdminAPINotOpen},
		"another image":           {"example.org/network:v1.0.0", "", AdminAPINotOpen},
		"no BGP":                  {of133, "--run-router=false", AdminAPINotOpen},
		"BGP beside a plugin":     {of135, "--enable-cni=false", AdminAPIOpenByDefault},

		"turned off":         {of135, port + "=0", AdminAPINotOpen},
		"in two words":       {of135, port + " 0", AdminAPINotOpen},
		"in quotes":          {of135, port + `="0"`, AdminAPINotOpen},
		"another port":       {of135, port + "=50151", AdminAPIOpenByDefault},
		"the last flag wins": {of135, port + "=0 " + port + "=50051", AdminAPIOpenByDefault},
		"a variable port":    {of135, port + "=$(PORT)", AdminAPIOpenByDefault},
		"no value":           {of135, port, AdminAPIOpenByDefault},

		"all addresses":          {of136, address + "=0.0.0.0", AdminAPIOpenByFlag},
		"all IPv6 addresses":     {of136, address + " ::", AdminAPIOpenByFlag},
		"a variable address":     {of136, address + "=$(NODE_IP)", AdminAPIOpenByFlag},
		"only the flag is known": {"kube-router:latest", address + "=192.0.2.21", AdminAPIOpenByFlag},
		"an address, but off":    {of136, address + "=0.0.0.0 " + port + "=0", AdminAPINotOpen},
		"loopback":               {of136, address + "=127.0.0.2", AdminAPINotOpen},
		"IPv6 loopback":          {of136, address + "=::1", AdminAPINotOpen},
		"a name":                 {of136, address + "=localhost", AdminAPINotOpen},
		"an empty address":       {of136, address + "= --hostname-override=$(NODE_NAME)", AdminAPINotOpen},
	} {
		inArgs := corev1.Container{Name: "kube-router", Image: test.image, Args: strings.Fields(test.arguments)}
		inShell := corev1.Container{Name: "kube-router", Image: test.image, Command: []string{"sh", "-c", "exec kube-router " + test.arguments}}
		for _, container := range []corev1.Container{inArgs, inShell} {
			require.Equal(t, test.want, AdminAPIOf([]appsv1.DaemonSet{daemonSetOf(container)}), name)
		}
	}
}

func TestAdminAPIOf_TakesTheOldestOfSeveralDaemonSets(t *testing.T) {
	var daemonSets []appsv1.DaemonSet
	for _, tag := range []string{"v2.12.1", "v2.5.0", "v2.10.0"} {
		daemonSets = append(daemonSets, daemonSetOf(corev1.Container{Image: "kube-router:" + tag}))
	}
	require.Equal(t, AdminAPIOpenByDefault, AdminAPIOf(daemonSets))
}
