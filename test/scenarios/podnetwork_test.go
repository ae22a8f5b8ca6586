package scenarios

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/protection"
	"5spot.finos.org/node-reclaim/test/sim"
)

// runDaemonSet adds a DaemonSet to the child cluster, in a new namespace with labels, or else in
// kube-system. It returns a function that deletes the DaemonSet.
func (d hostFixture) runDaemonSet(labels map[string]string, container string, args ...string) (remove func()) {
	daemonSet := sim.KubeRouter()
	daemonSet.Name, daemonSet.Spec.Template.Spec.Containers = "network", []corev1.Container{{Name: container, Args: args}}
	if labels != nil {
		daemonSet.Namespace = "network"
		require.NoError(d.t, d.w.Child.Create(d.t.Context(), &corev1.Namespace{Name: "network", Labels: labels}))
	}
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), daemonSet))
	return func() { d.without(daemonSet) }
}

func TestPodNetwork_TheAnnotationOverridesNoFinding(t *testing.T) {
	type finding struct {
		labels                map[string]string
		container, flag, text string
	}
	hostAccess := map[string]string{protection.HostAccessLabel: "allowed"}
	each(t, map[string]finding{
		"Cilium in kube-system":             {nil, "cilium-agent", "", "has Cilium (kube-system/network). To lend the machine, set spec.hostIsolation to Mounts"},
		"Calico with host access":           {hostAccess, "calico-node", "", "has Calico"},
		"Flannel in a privileged namespace": {map[string]string{reclaim.PodSecurityLabel: "privileged"}, "kube-flannel", "", "has Flannel"},
		"no pod egress":                     {nil, "kube-router", "--enable-pod-egress=false", "--enable-pod-egress"},
		"no pod egress outside kube-system": {hostAccess, "kube-router", "--enable-pod-egress=false", "--enable-pod-egress"},
	}, func(_ *testing.T, d hostFixture, _ string, f finding) {
		remove := d.runDaemonSet(f.labels, f.container, f.flag)
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, f.text)
		d.annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"ipv4"`)
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, f.text)
		remove()
		d.AwaitLent(time.Minute)
	})
}

func TestPodNetwork_KubeRouterOutsideKubeSystemHasToBeDeclared(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.without(sim.KubeRouter())
		d.runDaemonSet(map[string]string{protection.HostAccessLabel: "allowed"}, "kube-router")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, "if kube-router runs outside kube-system")
		d.annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"ipv4"`)
		d.AwaitLent(time.Minute)
	})
}

// runNetworkWriter adds a DaemonSet to kube-system that can write to /etc/cni/net.d.
func (d hostFixture) runNetworkWriter(name, image string) *appsv1.DaemonSet {
	daemonSet := sim.KubeRouter()
	daemonSet.Name, daemonSet.Spec.Template.Spec = name, corev1.PodSpec{
		Containers: []corev1.Container{{Image: image, VolumeMounts: []corev1.VolumeMount{{Name: "cni"}}}},
		Volumes:    []corev1.Volume{{Name: "cni", HostPath: &corev1.HostPathVolumeSource{Path: "/etc/cni/net.d"}}},
	}
	require.NoError(d.t, d.w.Child.Create(d.t.Context(), daemonSet))
	return daemonSet
}

func (d hostFixture) declareAddOn(daemonSet *appsv1.DaemonSet, value string) {
	d.patch(d.w.Child, daemonSet, fmt.Sprintf(`{"metadata":{"annotations":{%q:%q}}}`, v1beta1.NetworkAddOnAnnotation, value))
}

func TestPodNetwork_AnUnknownAddOnIsNamedAndCanBeDeclared(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		first, second := d.runNetworkWriter("mirror", "example/mirror"), d.runNetworkWriter("shaper", "example/shaper")
		d.declareAddOn(first, "false")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation,
			"kubectl -n kube-system annotate --overwrite daemonset mirror 5spot.finos.org/network-add-on=true --field-manager=5spot --kubeconfig CHILD")
		d.declareAddOn(first, "true")
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, "(kube-system/shaper)")
		d.declareAddOn(second, "true")
		d.AwaitLent(time.Minute)
	})
}

func TestPodNetwork_AKnownPluginIsNoAddOn(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.declareAddOn(d.runNetworkWriter("network", "flannel/flannel"), "true")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, "has Flannel (kube-system/network)")
	})
}

func TestPodNetwork_AnInvalidNameIsNotShown(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.runNetworkWriter("a; echo b", "example/shaper")
		d.add("").awaitKeptOut(v1beta1.ReasonNoIsolation, "(kube-system/UNKNOWN)")
		require.NotContains(t, d.SM().Status.Message, "echo")
	})
}

func TestPodNetwork_ATenantKeepsNoMachineOut(t *testing.T) {
	each(t, map[string]map[string]string{
		"no label":                {},
		"baseline":                {reclaim.PodSecurityLabel: "baseline"},
		"host access and a level": {reclaim.PodSecurityLabel: "restricted", protection.HostAccessLabel: "allowed"},
	}, func(_ *testing.T, d hostFixture, _ string, labels map[string]string) {
		d.runDaemonSet(labels, "cilium-agent")
		d.add("").AwaitLent(time.Minute)
	})
}

func TestPodNetwork_NamespacesThatCannotBeListedProveNothing(t *testing.T) {
	const listNamespaces = "list Namespace"
	withDesk(t, func(_ *testing.T, d hostFixture) {
		end := d.answer(listNamespaces, sim.Answer{Refuse: apierrors.NewInternalError(errors.New("etcd is down"))})
		d.add("").awaitCondition("Ready=False/Pending", "Waiting to verify")
		end()
		d.forbid(listNamespaces)
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, "may not list namespaces")
		remove := d.runDaemonSet(nil, "calico-node")
		d.awaitKeptOut(v1beta1.ReasonNoIsolation, "has Calico")
		d.annotate(d.SM(), v1beta1.KubeRouterAnnotation, `"ipv4"`)
		d.staysOut()
		remove()
		d.AwaitLent(time.Minute)
	})
}
