package k0smotron

import (
	"fmt"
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
		sm := &v1beta1.ScheduledMachine{}
		spec := map[string]any{test.field: []any{"true", test.command}}
		sm.Spec.BootstrapSpec = v1beta1.ObjectTemplate{APIVersion: "bootstrap.cluster.x-k8s.io/" + test.version, Kind: "K0sWorkerConfig"}
		sm.Spec.InfrastructureSpec = v1beta1.ObjectTemplate{APIVersion: "infrastructure.cluster.x-k8s.io/" + test.version, Kind: "RemoteMachine"}
		sm.Spec.BootstrapSpec.Spec.Raw, sm.Spec.InfrastructureSpec.Spec.Raw = []byte("{}"), []byte("{}")
		ExtendBootstrap(sm, &unstructured.Unstructured{Object: map[string]any{"apiVersion": sm.Spec.BootstrapSpec.APIVersion, "spec": spec}})
		for _, check := range []string{"firewalld", "ufw"} {
			require.Equal(t, check == test.skipped, strings.Contains(fmt.Sprint(spec["files"]), "\nskip-check "+check+"\n"), "%v: %s", test, check)
		}
	}
}
