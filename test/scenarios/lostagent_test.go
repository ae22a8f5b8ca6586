package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// getsNoPods waits for the machine's next Node, which has to stay empty.
func (d hostFixture) getsNoPods() {
	d.t.Helper()
	d.w.Await(d.Name+" has no Node", time.Hour, d.nodeGone)
	d.w.Await(d.Name+" has a Node", time.Hour, func() bool { return !d.nodeGone() })
	d.awaitCondition("AgentReady=False/Installing", "has had an agent")
	d.w.Always(d.Name+" has no pods", time.Hour, func() bool { return len(d.Pods()) == 0 })
}

func TestLostAgent_NextNodeIsNotExempt(t *testing.T) {
	eachLent(t, "", map[string]func(hostFixture){
		"after a replacement": func(hostFixture) {},
		"after a restart of the controller": func(d hostFixture) {
			d.w.Await("the host is clean", 12*time.Minute, d.Clean)
			d.w.KillLeader()
		},
		"in the next night": func(d hostFixture) {
			d.spec(specClosed + "," + specNoGrace)
			d.awaitOut(v1alpha1.PhaseInactive)
			d.spec(specOpen)
		},
		"after a restore without status": func(d hostFixture) {
			d.spec(specClosed + "," + specNoGrace)
			d.awaitOut(v1alpha1.PhaseInactive)
			d.w.StopController()
			d.recreate(d.SM())
			d.spec(specOpen)
			d.w.StartController(sim.Flags{})
		},
	}, func(_ *testing.T, d hostFixture, meanwhile func(hostFixture)) {
		d.w.DeleteInstaller(d.Host)
		meanwhile(d)
		d.getsNoPods()
		d.Edit(withAgentCheck("off"))
		d.w.Await("the Node takes pods", 5*time.Minute, d.Schedulable)
	})
}

func TestLostAgent_NewMachineOfTheClusterIsNotExempt(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		added := d.other("ws-2")
		d.w.DeleteInstaller(d.Host, added.Host)
		added.add("").getsNoPods()
	})
}

// The other hosts may have the shell tool of 1.1.0, which reports no state.
func TestLostAgent_InstalledByHandConcernsOnlyItsMachine(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		other := d.other("ws-2")
		d.w.DeleteInstaller(d.Host, other.Host)
		d.w.Lent(d.Name)
		d.annotateNode(reclaim.AnnotationAgentState, `{"state":"armed","configHash":"another","renewedAt":"1","ownList":true}`)
		d.awaitCondition("AgentReady=True/Armed", "own list")
		d.w.Lent(other.Name)
		d.getsNoPods()
		require.True(t, other.Schedulable())
	})
}
