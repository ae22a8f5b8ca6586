package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestHostWithVolumes_IsAbandonedOnlyWhenItIsKnownToBeOff(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	eachLent(t, specNoGrace, map[string]string{"disabled": specDisabled, "kill switch": specKill}, func(t *testing.T, d hostFixture, spec string) {
		d.runJobPod("writer", claimedDisk)
		d.Sleep()
		d.w.Pass(2 * time.Minute)
		d.spec(spec)
		m := d.monitor()
		d.w.Pass(hostprobe.AbandonDelay - time.Minute)
		m.awaitAlert(time.Hour)
		d.w.ChildDown()
		d.w.StartController(sim.Flags{})
		d.w.Pass(time.Hour)
		d.w.ChildUp()
		d.awaitCondition("HostAway=True/HostAway", v1beta1.HostOffAnnotation)
		require.False(t, d.machineDeleted() || d.nodeGone())

		d.annotate(d.SM(), v1beta1.HostOffAnnotation, `"`+childcluster.NodeOf(d.Node()).Since.UTC().Format(time.RFC3339)+`"`)
		d.w.Await("it is abandoned", 5*time.Minute, d.machineDeleted)
	})
}
