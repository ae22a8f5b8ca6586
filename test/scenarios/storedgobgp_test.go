package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// routerOf134 is the tag of kube-router's image in k0s 1.34.
const routerOf134 = "v2.6.3-iptables1.8.11-0"

func (d hostFixture) runRouter(tag, argument string) {
	container := fmt.Sprintf(`{"name":"kube-router","image":"quay.io/k0sproject/kube-router:%s","args":[%q]}`, tag, argument)
	d.patch(d.w.Child, sim.KubeRouter(), `{"spec":{"template":{"spec":{"containers":[`+container+`]}}}}`)
}

// refuseAndLoad stops the controller while the host refuses because a port is in use, and loads a fixture.
func (d hostFixture) refuseAndLoad(spec, fixture string) {
	d.Refusal = hostscripts.StatusPortInUse
	d.add(spec).w.Pass(3 * time.Minute)
	d.w.StopController()
	d.load(fixture)
	d.recordPresentScripts()
}

func TestStoredGoBGPPort_MachineOfAServerIsKeptUntilThePortIsTurnedOff(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.runRouter(routerOf134, "")
		d.refuseAndLoad(specServer, "2.0.3/objects/gobgp-port-server.yaml")
		stored := d.Machine().GetUID()

		d.w.StartController(sim.Flags{})
		d.w.Always("the Machine is kept", 10*time.Minute, func() bool { return !d.machineDeleted() })
		d.awaitCondition("HostUnfit=True/HostRefuses", "50051")

		d.runRouter(routerOf134, "--gobgp-admin-port=0")
		d.w.Await("there is a new Machine", 30*time.Minute, func() bool { return d.Machine() != nil && d.Machine().GetUID() != stored })
		require.Equal(t, "bgp-port=179", d.Machine().GetAnnotations()[v1beta1.PodNetworkAnnotation])
	})
}
