package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim"
)

// outage keeps the controller from acting on a request, and returns its repair.
type outage func(hostFixture) (repair func())

func controllerDown(d hostFixture) func() {
	d.w.StopController()
	return func() { d.w.StartController(sim.Flags{}) }
}

func apiServerDown(d hostFixture) func() { d.w.ChildDown(); return d.w.ChildUp }

func linkDown(d hostFixture) func() {
	d.Break(sim.NoNetwork)
	return func() { d.Repair(sim.NoNetwork) }
}

func outages() map[string]outage {
	return map[string]outage{
		"no controller": controllerDown,
		"no API server": apiServerDown,
		"management cluster down": func(d hostFixture) func() {
			start, up := controllerDown(d), apiServerDown(d)
			return func() { up(); start() }
		},
		"laptop at home": func(d hostFixture) func() {
			d.Sleep()
			repair := linkDown(d)
			d.w.Pass(time.Hour)
			d.PowerOn()
			return repair
		},
	}
}

func (d hostFixture) podsEnded() bool { return d.Containers() == 0 }

func (d hostFixture) podsRun() bool { return d.Containers() == d.Capacity }

func TestOffice_OwnerIsProtectedDuringAnOutage(t *testing.T) {
	eachLent(t, `"returnAfter":"30m"`, outages(), func(t *testing.T, d hostFixture, begin outage) {
		repair := begin(d)
		d.Start(sim.Program)
		d.await("the host is clean", d.Clean)
		d.w.Pass(8 * time.Hour)
		repair()
		d.w.Pass(time.Hour)
		require.Greater(t, d.Beside(), 5*time.Second, "the controller has its time")
		require.Less(t, d.Beside(), 10*time.Second)
		require.True(t, d.Clean())
		d.Close(sim.Program)
		d.AwaitLent(5 * time.Minute)
	})
}

func TestReclaim_EndsPodsWithTheNode(t *testing.T) {
	for name, tt := range map[string]struct {
		defect sim.Defect
		limit  time.Duration
	}{
		"without k0smotron": {sim.NoLogin, 250 * time.Millisecond},
		"an earlier guard":  {sim.EarlierGuard, time.Second},
	} {
		withDesk(t, func(_ *testing.T, d hostFixture) {
			if tt.defect == sim.EarlierGuard {
				d.Break(tt.defect) // the join installs the guard
			}
			d.w.Lent(d.Name)
			d.Break(tt.defect)
			d.Start(sim.Program)
			d.w.Await("the Node is gone", 100*time.Millisecond, d.nodeGone)
			d.w.Await("the pods have ended, "+name, tt.limit, d.podsEnded)
			d.await("the host is clean", d.Clean)
		})
	}
}

func TestOutage_WithoutAMatchEndsNoPod(t *testing.T) {
	cases := map[string]outage{"no controller": controllerDown, "no API server": apiServerDown, "link down": linkDown}
	eachLent(t, "", cases, func(t *testing.T, d hostFixture, begin outage) {
		repair := begin(d)
		d.Start("vim")
		d.w.Always("the pods run", 10*time.Minute, d.podsRun)
		repair()
		d.w.Pass(20 * time.Minute) // Kubernetes itself replaces the pods of a single Node that was silent
		require.True(t, d.podsRun())
		require.Equal(t, 1, d.Joins())
	})
}

func TestOutage_RecordAndHoldFollowAStoredRequest(t *testing.T) {
	for length, begin := range map[time.Duration]outage{time.Hour: controllerDown, 20 * time.Second: apiServerDown, 15 * time.Second: linkDown} {
		withLent(t, "", func(t *testing.T, d hostFixture) {
			repair := begin(d)
			d.Start(sim.Program)
			d.w.Pass(length)
			require.True(t, d.podsEnded())
			repair()
			d.awaitOut(v1beta1.PhaseDisabled)
			require.Equal(t, reclaim.ProcessMatch(sim.Program), d.SM().Status.Reclaim.Reason)
			d.requireEvents(1, "EmergencyReclaim")
			d.Close(sim.Program)
			d.staysOut()
		})
	}
}

func TestOutage_MachineReturnsIfTheRequestWasNeverStored(t *testing.T) {
	eachLent(t, "", map[string]outage{"no API server": apiServerDown, "link down": linkDown}, func(t *testing.T, d hostFixture, begin outage) {
		repair := begin(d)
		d.Start(sim.Program)
		d.await("the host is clean", d.Clean)
		d.Close(sim.Program)
		repair()
		d.AwaitLent(25 * time.Minute)
		require.Nil(t, d.SM().Status.Reclaim)
	})
}

func TestOutage_KeepsASuspension(t *testing.T) {
	eachLent(t, "", outages(), func(_ *testing.T, d hostFixture, begin outage) {
		d.w.StartController(sim.Flags{SuspendEject: true})
		d.w.Pass(3 * time.Second)
		begin(d)
		d.Start(sim.Program)
		d.w.Always("the pods run", 10*time.Minute, d.podsRun)
	})
}

func TestOutage_AfterASuspensionHasEnded(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		for _, suspended := range []bool{true, false} {
			d.w.StartController(sim.Flags{SuspendEject: suspended})
			d.w.Pass(3 * time.Second)
		}
		d.w.StopController()
		d.Start(sim.Program)
		d.w.Await("the pods have ended", 10*time.Second, d.podsEnded)
	})
}

func TestOutage_SparesAProgramThatAlreadyRan(t *testing.T) {
	eachLent(t, "", outages(), func(_ *testing.T, d hostFixture, begin outage) {
		d.Start("blender")
		d.spec(`"killIfCommands":["idea","blender"]`)
		d.awaitCondition("AgentReady=True/"+v1beta1.ReasonAlreadyRunning, "blender")
		begin(d)
		d.w.Always("the pods run", 10*time.Minute, d.podsRun)
		d.Close("blender")
		d.Start("blender")
		d.w.Await("the pods have ended", 10*time.Second, d.podsEnded)
	})
}

func TestOutage_WaitsForVolumesOnlyIfTheControllerHasActed(t *testing.T) {
	for _, acts := range []time.Duration{0, time.Second} {
		withLent(t, "", func(t *testing.T, d hostFixture) {
			d.runJobPod("writer", claimedDisk)
			d.w.Pass(time.Until(time.Now().Truncate(10 * time.Second).Add(18 * time.Second))) // the kubelet reports in 2 and 12 s
			d.Start(sim.Program)
			d.w.Pass(acts)
			d.w.StopController()
			d.await("the host is clean", d.Clean)
			require.Equal(t, acts == 0, childcluster.NodeOf(d.Node()).UsesVolumes())
		})
	}
}

func TestStandby_MatchEndsThePods(t *testing.T) {
	deleteNode := func(d hostFixture) { require.NoError(d.t, d.w.Child.Delete(d.t.Context(), d.Node())) }
	eachLent(t, "", map[string]func(hostFixture){
		"Node deleted":                 deleteNode,
		"Node deleted, then an outage": func(d hostFixture) { deleteNode(d); d.w.Pass(time.Second); linkDown(d) },
		"credential expired":           hostFixture.ExpireCredential,
	}, func(t *testing.T, d hostFixture, lose func(hostFixture)) {
		d.w.StopController()
		lose(d)
		d.w.Always("the pods run without a match", 7*time.Second, d.podsRun)
		require.False(t, d.Armed())
		d.Start(sim.Program)
		d.w.Always("the pods run", 4*time.Second, d.podsRun)
		d.w.Await("the pods have ended", 3*time.Second, d.podsEnded)
		d.await("the host is clean", d.Clean)
	})
}

func TestCredential_ThatStaysRejectedEndsTheLoan(t *testing.T) {
	for limit, lose := range map[time.Duration]func(hostFixture){5 * time.Minute: hostFixture.ExpireCredential, time.Hour: hostFixture.RevokeCredential} {
		withLent(t, "", func(_ *testing.T, d hostFixture) {
			repair := controllerDown(d)
			lose(d)
			d.w.Always("the pods run", limit, d.podsRun)
			d.await("the host is clean", d.Clean)
			repair()
			d.AwaitLent(25 * time.Minute)
		})
	}
}
