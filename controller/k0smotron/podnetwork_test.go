package k0smotron

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestPodNetworkOf_HasOnlyPortsThatAreCertain(t *testing.T) {
	for name, test := range map[string]struct {
		routers []string
		want    string
	}{
		"no kube-router":      {nil, ""},
		"defaults of k0s":     {[]string{"--run-router=true --metrics-port=8080"}, "bgp-port=179 metrics-port=8080"},
		"its own defaults":    {[]string{""}, "bgp-port=179"},
		"the last flag wins":  {[]string{"--metrics-port=8080 --metrics-port 0"}, "bgp-port=179"},
		"other ports":         {[]string{`--bgp-port=1790 "--metrics-port=9090"`}, "bgp-port=1790 metrics-port=9090"},
		"ports of variables":  {[]string{"--bgp-port=$(BGP) --metrics-port=$(METRICS)"}, ""},
		"metrics on loopback": {[]string{"--metrics-port=8080 --metrics-addr=127.0.0.1"}, "bgp-port=179"},
		"beside a plugin":     {[]string{"--run-router=false --metrics-port=8080"}, "metrics-port=8080"},
		"peers with a router": {[]string{"--nodes-full-mesh=false"}, ""},
		"two that differ":     {[]string{"--metrics-port=8080", "--metrics-port=0"}, "bgp-port=179"},
	} {
		var child Child
		for _, arguments := range test.routers {
			var router appsv1.DaemonSet
			router.Spec.Template.Spec.Containers = []corev1.Container{{Name: "kube-router", Args: strings.Fields(arguments)}}
			child.DaemonSets = append(child.DaemonSets, router)
		}
		require.Equal(t, test.want, DescribePodNetwork(PodNetworkOf(child, nil)), name)
	}
}

func TestPodNetworkOf_HasThePortOfGoBGPOnlyIfKubeRouterExitsWithoutIt(t *testing.T) {
	const of134, of135 = "quay.io/k0sproject/kube-router:v2.6.3-iptables1.8.11-0", "quay.io/k0sproject/kube-router:v2.7.1-iptables1.8.11-0"
	for name, test := range map[string]struct {
		images          []string
		arguments, want string
	}{
		"k0s 1.34":        {[]string{of134}, "", "50051"},
		"mirror":          {[]string{"mirror.example.org:5000/kube-router:v2.1.0-iptables1.8.9-0@sha256:0a"}, "", "50051"},
		"another port":    {[]string{of134}, "--gobgp-admin-port=50151", "50151"},
		"turned off":      {[]string{of134}, "--gobgp-admin-port=0", ""},
		"beside a plugin": {[]string{of134}, "--run-router=false", ""},
		"k0s 1.35":        {[]string{of135}, "", ""},
		"k0s 1.36":        {[]string{"quay.io/k0sproject/kube-router:v2.10.0-iptables1.8.13-k0s.0"}, "", ""},
		"no version":      {[]string{"kube-router:latest"}, "", ""},
		"two versions":    {[]string{of134, of135}, "", ""},
		"no kube-router":  {nil, "", ""},
	} {
		child := Child{DaemonSets: make([]appsv1.DaemonSet, len(test.images))}
		for i, image := range test.images {
			child.DaemonSets[i].Spec.Template.Spec.Containers = []corev1.Container{{Image: image, Args: strings.Fields(test.arguments)}}
		}
		network := PodNetworkOf(child, nil)
		require.Equal(t, test.want, network.GoBGPPort, name)
		require.Equal(t, test.want != "", strings.Contains(DescribePodNetwork(network), "gobgp-port="+test.want), name)
	}
}

func TestPodNetworkOf_PrefersThePodCIDROfKubeProxy(t *testing.T) {
	cluster := &unstructured.Unstructured{Object: map[string]any{}}
	require.NoError(t, unstructured.SetNestedStringSlice(cluster.Object, []string{"10.1.0.0/16"}, "spec", "clusterNetwork", "pods", "cidrBlocks"))
	for config, want := range map[string]string{
		"clusterCIDR: 10.2.0.0/16\nmode: iptables\n":                   "10.2.0.0/16",
		`{"clusterCIDR":"fd00::/108,10.2.0.0/16","mode":""}`:           "10.2.0.0/16",
		"clusterCIDR: fd00::/108\nnodePortAddresses: [192.0.2.0/24]\n": "",
		"clusterCIDR: \"\"\nnodePortAddresses: [192.0.2.0/24]\n":       "10.1.0.0/16",
		"": "10.1.0.0/16",
	} {
		child := Child{ProxyConfigs: []corev1.ConfigMap{{Data: map[string]string{"config.conf": config}}}}
		require.Equal(t, want, PodNetworkOf(child, cluster).CIDR, config)
	}
}

func TestExtendBootstrap_SkipsTheCheckOfAFirewallThatTheUsersCommandsName(t *testing.T) {
	for _, test := range []struct{ version, field, command, skipped string }{
		{"v1beta2", "preK0sCommands", "firewall-cmd --zone=trusted --add-source=10.244.0.0/16", "firewalld"},
		{"v1beta2", "preK0sCommands", "systemctl stop firewalld", "firewalld"},
		{"v1beta2", "preK0sCommands", "true && /usr/sbin/ufw allow 179", "ufw"},
		{"v1beta2", "postK0sCommands", "ufw allow 179", "ufw"},
		{"v1beta1", "preStartCommands", "ufw allow 179", "ufw"},
		{"v1beta2", "preK0sCommands", "echo gufw firewall", ""},
	} {
		files := uploadsFor(test.version, map[string]any{test.field: []any{"true", test.command}})
		for _, check := range []string{"firewalld", "ufw"} {
			require.Equal(t, check == test.skipped, strings.Contains(files, "\nskip-check "+check+"\n"), "%v: %s", test, check)
		}
	}
}

func TestExtendBootstrap_TellsTheHostHowTheNodeGetsItsAddress(t *testing.T) {
	const unknown = "node-ip unknown\n"
	kubelet := func(flags string) map[string]any {
		return map[string]any{"args": []any{`--kubelet-extra-args="` + flags + `"`}}
	}
	for name, test := range map[string]struct {
		spec map[string]any
		want string
	}{
		"defaults":         {map[string]any{}, ""},
		"other flags":      {kubelet("--v=2 --max-pods=$(nproc)"), ""},
		"other commands":   {map[string]any{"preK0sCommands": []any{"wget https://example.org"}}, ""},
		"host's name":      {map[string]any{"useSystemHostname": true}, "node-name hostname\n"},
		"address":          {kubelet("--node-ip=192.0.2.21"), "node-ip 192.0.2.21\n"},
		"both families":    {kubelet("--node-ip 192.0.2.21,2001:db8::21"), "node-ip 192.0.2.21\nnode-ip 2001:db8::21\n"},
		"computed address": {kubelet("--node-ip=$(tailscale ip -4)"), unknown},
		"computed flags":   {kubelet("$(cat /etc/flags)"), unknown},
		"another name":     {kubelet("--hostname-override=desk"), unknown},
		"cloud provider":   {map[string]any{"args": []any{"--enable-cloud-provider"}}, unknown},
		"starts a VPN":     {map[string]any{"preK0sCommands": []any{"wg-quick up office"}}, unknown},
	} {
		lines := regexp.MustCompile(`(?m)^node-(ip|name) .*\n`).FindAllString(uploadsFor("v1beta2", test.spec), -1)
		require.Equal(t, test.want, strings.Join(lines, ""), name)
	}
}

// uploadsFor returns the files that a host gets for the spec of a K0sWorkerConfig, as one text.
func uploadsFor(version string, spec map[string]any) string {
	sm := &v1beta1.ScheduledMachine{}
	sm.Spec.BootstrapSpec = v1beta1.ObjectTemplate{APIVersion: "bootstrap.cluster.x-k8s.io/" + version, Kind: "K0sWorkerConfig"}
	sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{APIVersion: "infrastructure.cluster.x-k8s.io/" + version, Kind: "RemoteMachine"}
	sm.Spec.BootstrapSpec.Spec.Raw, sm.Spec.InfrastructureSpec.Spec.Raw = []byte("{}"), []byte("{}")
	ExtendBootstrap(sm, &unstructured.Unstructured{Object: map[string]any{"apiVersion": sm.Spec.BootstrapSpec.APIVersion, "spec": spec}})
	return fmt.Sprint(spec["files"])
}
