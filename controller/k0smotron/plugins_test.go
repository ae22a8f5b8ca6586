package k0smotron

import (
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"
)

// daemonSetWith returns a DaemonSet with YAML members of its pod's spec.
func daemonSetWith(t *testing.T, pod string) *appsv1.DaemonSet {
	daemonSet := &appsv1.DaemonSet{}
	require.NoError(t, yaml.UnmarshalStrict([]byte("{"+pod+"}"), &daemonSet.Spec.Template.Spec))
	return daemonSet
}

func TestOtherPlugin_TellsPluginsFromAddOns(t *testing.T) {
	mounting := func(directory, container, mount string) string {
		return "volumes: [{name: v, hostPath: {path: " + directory + "}}], initContainers: [{" + container + ", volumeMounts: [{name: v, " + mount + "}]}]"
	}
	writing := func(container string) string { return mounting("/etc/cni/net.d", container, "") }
	for pod, want := range map[string]Plugin{
		"containers: [{name: cilium-agent}]":                                        PluginCilium,
		"containers: [{image: 'mirror.test:5000/cilium/cilium:v1.18.0@sha256:ab'}]": PluginCilium,
		"containers: [{name: calico-node}]":                                         "Calico",
		"containers: [{name: antrea-agent}]":                                        "Antrea",
		"containers: [{image: 'kubeovn/kube-ovn:v1.15.4'}]":                         "Kube-OVN",
		mounting("/etc", "image: weaveworks/weave-kube", ""):                        "Weave Net",
		writing("image: flannel/flannel"):                                           "Flannel",
		writing("image: example/network"):                                           PluginUnknown,
		writing("image: registry.consulting.test/network"):                          PluginUnknown,
		mounting("/etc/cni/", "image: example/network", ""):                         PluginUnknown,

		writing("image: k0sproject/kube-router"):                             "",
		writing("image: k8snetworkplumbingwg/multus-cni"):                    "",
		writing("name: install-cni, image: istio/install-cni"):               "",
		writing("name: install-cni, image: linkerd/cni-plugin"):              "",
		writing("image: 'mirror.test:5000/kmesh-net/kmesh:v1.1.0'"):          "",
		writing("image: merbridge/merbridge"):                                "",
		writing("image: networkop/meshnet"):                                  "",
		writing("name: nv-ipam-node"):                                        "",
		mounting("/etc/cni/net.d", "image: example/audit", "readOnly: true"): "",
		mounting("/opt/cni/bin", "image: example/cni-plugins", ""):           "",
		mounting("/", "image: cilium/tetragon", ""):                          "",
	} {
		require.Equal(t, want, OtherPlugin(daemonSetWith(t, pod)), pod)
	}
}

func TestLacksPodEgress_ReadsTheLastFlag(t *testing.T) {
	for args, want := range map[string]bool{
		"":                              false,
		"--enable-pod-egress":           false,
		"--enable-pod-egress=false":     true,
		"--enable-pod-egress=0":         true,
		"--enable-pod-egress=$(EGRESS)": true,
		"--enable-pod-egress=false, --enable-pod-egress=true": false,
		"--enable-pod-egress=false, --run-router=false":       false,
	} {
		require.Equal(t, want, LacksPodEgress(daemonSetWith(t, "containers: [{name: kube-router, args: ["+args+"]}]")), args)
	}
}
