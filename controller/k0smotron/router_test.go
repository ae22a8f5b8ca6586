package k0smotron

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func routerWith(image, arguments string) []appsv1.DaemonSet {
	return []appsv1.DaemonSet{daemonSetOf(corev1.Container{Name: "kube-router", Image: image, Args: strings.Fields(arguments)})}
}

func TestDeletesOwnersRules_FollowsTheVersionAndTheFirewall(t *testing.T) {
	const old = "quay.io/k0sproject/kube-router:v2.11.2-iptables1.8.13-k0s.1"
	for name, test := range map[string]struct {
		image, arguments string
		want             bool
	}{
		"k0s 1.37":              {old, "--run-firewall=true", true},
		"the default firewall":  {old, "", true},
		"no firewall":           {old, "--run-firewall=false", false},
		"the last flag wins":    {old, "--run-firewall=false --run-firewall", true},
		"a variable firewall":   {old, "--run-firewall=$(FIREWALL)", true},
		"only the firewall":     {old, "--run-router=false", true},
		"2.9":                   {"kube-router:v2.9.0", "", true},
		"2.12.0":                {"cloudnativelabs/kube-router:v2.12.0", "", true},
		"2.12.0 with nftables":  {"kube-router:v2.12.0", "--use-nftables-for-netpol", true},
		"2.12.1":                {"quay.io/k0sproject/kube-router:v2.12.1-iptables1.8.13-k0s.0", "", false},
		"2.12.10":               {"kube-router:v2.12.10", "", false},
		"2.13.0":                {"kube-router:v2.13.0", "", false},
		"3.0.0":                 {"kube-router:v3.0.0", "", false},
		"any patch of 2.11":     {"kube-router:v2.11", "", true},
		"any patch of 2.12":     {"kube-router:v2.12", "", false},
		"a mirror and a digest": {"mirror.example.org:5000/kube-router:2.11.2@sha256:0a", "", true},
		"only a digest":         {"quay.io/k0sproject/kube-router@sha256:0a", "", false},
		"no version":            {"kube-router:latest", "", false},
		"a number out of range": {"kube-router:v2.99999999999999999999.0", "", false},
		"a renamed image":       {"example.org/network:v2.11.2", "", false},
	} {
		require.Equal(t, test.want, DeletesOwnersRules(routerWith(test.image, test.arguments)), name)
	}
	require.True(t, DeletesOwnersRules(append(routerWith("kube-router:v2.12.1", ""), routerWith(old, "")...)), "one of several")
	require.False(t, DeletesOwnersRules(nil))
}

func TestDefersRoutes_OnlyInAFullMeshWithoutExternalPeers(t *testing.T) {
	const deferral = "--bgp-graceful-restart-deferral-time"
	for arguments, want := range map[string]bool{
		"":                             true,
		deferral + "=10s":              false,
		deferral + " 1m":               false,
		deferral + "=1m1s":             true,
		deferral + "=$(TIME)":          false,
		"--bgp-graceful-restart=false": false,
		"--peer-router-ips=192.0.2.1":  false,
		"--nodes-full-mesh=false":      false,
		"--enable-ibgp=false":          false,
		"--run-router=false":           false,
	} {
		require.Equal(t, want, DefersRoutes(routerWith("", "--bgp-graceful-restart=true "+arguments)), arguments)
	}
}

func TestSampleAndManual_HaveOneRouterThatPasses(t *testing.T) {
	read := func(file string) string {
		text, err := os.ReadFile("../../" + file)
		require.NoError(t, err)
		return string(text)
	}
	sample := read("deploy/samples/cluster.yaml")
	image := regexp.MustCompile(`cni: \{image: (\S+/kube-router), version: (v\d\S+)\}`).FindStringSubmatch(sample)
	deferral := regexp.MustCompile(`(bgp-graceful-restart-deferral-time): (\S+)`).FindStringSubmatch(sample)
	require.NotNil(t, image)
	require.NotNil(t, deferral)

	router := routerWith(image[1]+":"+image[2], "--bgp-graceful-restart=true --"+deferral[1]+"="+deferral[2])
	require.False(t, DeletesOwnersRules(router))
	require.False(t, DefersRoutes(router))
	require.Contains(t, read("docs/guides/kube-router.md"), image[2])
	require.Contains(t, read("docs/guides/offline.md"), image[1]+":"+image[2])
}
