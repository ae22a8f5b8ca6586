package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

func (d hostFixture) setMetricsPort(port string) {
	d.patch(d.w.Child, sim.KubeRouter(), `{"spec":{"template":{"spec":{"containers":[{"name":"kube-router","args":["--metrics-port=`+port+`"]}]}}}}`)
}

func TestStoredPodNetwork_MachineIsReplacedOnceAndThenWhenTheNetworkChanges(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.setMetricsPort("8080")
		require.NoError(t, d.w.Child.Create(t.Context(), &corev1.ConfigMap{
			Namespace: "kube-system", Name: "kube-proxy", Labels: map[string]string{"k8s-app": "kube-proxy"},
			Data: map[string]string{"config.conf": "clusterCIDR: 10.244.0.0/16\n"},
		}))
		d.Refusal = hostscripts.StatusPortInUse
		d.add("").w.Pass(3 * time.Minute)
		d.w.StopController()
		d.load("2.0.2/objects/port-in-use.yaml")
		network := d.checkedNetwork()

		d.w.StartController(sim.Flags{})
		d.await("there is a Machine with the present scripts", func() bool { return d.Joins() == 2 })
		require.Equal(t, network, d.checkedNetwork())
		d.w.Always("that Machine is kept", 10*time.Minute, func() bool { return d.Joins() == 2 && !d.machineDeleted() })
		d.awaitCondition("HostUnfit=True/HostRefuses", "For port 8080")

		d.setMetricsPort("0")
		d.w.Await("there is a new Machine", 30*time.Minute, func() bool { return d.Joins() == 3 })
		require.Equal(t, "bgp-port=179 pod-cidr=10.244.0.0/16", d.Machine().GetAnnotations()[v1beta1.PodNetworkAnnotation])
	})
}
