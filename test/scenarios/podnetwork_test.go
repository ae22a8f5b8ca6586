package scenarios

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
		require.NoError(d.t, d.w.Child.Create(d.t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "network", Labels: labels}}))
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
		"Cilium in kube-system":             {nil, "cilium-agent", "", "has Cilium. To lend the machine, set spec.hostIsolation to Mounts"},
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
