package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/test/sim"
)

// refuseAndLoad stops the controller while the host refuses because a port is in use, and loads a fixture.
func (d hostFixture) refuseAndLoad(spec, fixture string) {
	d.Refusal = hostscripts.StatusPortInUse
	d.add(spec).w.Pass(3 * time.Minute)
	d.w.StopController()
	d.load(fixture)
}

func TestStoredGoBGPPort_MachineOfAServerGetsTheNewScriptsAndKeepsItsCheck(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.runRouter(routerOf134, "")
		d.refuseAndLoad(specServer, "2.0.3/objects/gobgp-port-server.yaml")
		stored := d.Machine().GetUID()

		d.w.StartController(sim.Flags{})
		d.w.Await("there is a new Machine", 5*time.Minute, func() bool { return d.Machine() != nil && d.Machine().GetUID() != stored })
		require.Equal(t, hostscripts.Hash(), d.Machine().GetAnnotations()[v1beta1.HostScriptsAnnotation])
		require.Equal(t, "bgp-port=179 gobgp-port=50051", d.checkedNetwork())
		d.w.Always("the new Machine is kept", 10*time.Minute, func() bool { return !d.machineDeleted() })
		d.awaitCondition("HostUnfit=True/HostRefuses", "For port 50051, update kube-router")

		d.runRouter(routerOfSample, "")
		d.w.Await("a Machine no longer checks the port", 30*time.Minute, func() bool { return d.checkedNetwork() == "bgp-port=179" })
	})
}
