package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/status"
	"5spot.finos.org/node-reclaim/test/sim"
)

func (d hostFixture) awaitsPreviousHost() bool { return blocked(d.Host) == v1beta1.ReasonHostAway }

// correctAddress names another host in the spec, and waits until the machine is reported.
func (d hostFixture) correctAddress() {
	d.t.Helper()
	d.spec(specOtherHost)
	d.w.Await("it is reported", 11*time.Minute, d.awaitsPreviousHost)
}

func (d hostFixture) correctRemoteMachine() {
	d.patch(d.w.Management, d.RemoteMachine(), `{"spec":{"address":"ws-9"}}`)
}

func TestPreviousHost_IsReportedWhileTheMachineWaitsForIt(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"it was unfit": hostFixture.sleepUnfit,
		"its owner was working": func(d hostFixture) {
			d.Start(sim.Program)
			d.add("")
			d.w.Pass(2 * time.Minute)
			d.Sleep()
		},
	}, func(t *testing.T, d hostFixture, _ string, prepare func(hostFixture)) {
		prepare(d)
		right, machine := d.other("ws-9"), d.Machine().GetUID()
		d.correctAddress()
		d.awaitCondition("HostUnfit=/", "")
		require.Contains(t, status.NeedsPerson(&d.SM().Status, time.Now()).Message, "edit remotemachine "+d.Name)
		d.monitor().awaitAlert(30 * time.Minute)
		before := d.SM().ResourceVersion
		d.w.Always("it is reported", time.Hour, d.awaitsPreviousHost)
		require.Equal(t, before, d.SM().ResourceVersion)

		d.w.KillLeader()
		d.spec(specClosed)
		d.w.Always("it is reported", 6*time.Hour, d.awaitsPreviousHost)
		require.Equal(t, machine, d.Machine().GetUID(), "the previous host is not abandoned")
		require.Nil(t, d.Machine().GetDeletionTimestamp())
		require.Nil(t, right.Node())
	})
}

func TestPreviousHost_EachRemedyLetsTheNewHostJoin(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"it is switched on":              func(d hostFixture) { d.PowerOn() },
		"the RemoteMachine is corrected": hostFixture.correctRemoteMachine,
	}, func(_ *testing.T, d hostFixture, _ string, remedy func(hostFixture)) {
		d.sleepUnfit()
		right := d.other("ws-9")
		d.correctAddress()
		remedy(d)
		d.w.Await("the new host joins", 10*time.Minute, right.Schedulable)
		d.monitor().staysQuiet(time.Hour)
	})
}

func TestPreviousHost_IsNotReportedIfTheWaitIsExplained(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"the new host is off, too": func(d hostFixture) { d.other("ws-9").PowerOff(); d.correctRemoteMachine() },
		"disabled":                 func(d hostFixture) { d.spec(specDisabled) },
		"a pause":                  func(d hostFixture) { d.pauseCluster(true) },
		"the edit is undone":       func(d hostFixture) { d.spec(`"infrastructureSpec":{"spec":{"address":"WS-1."}}`) },
	}, func(_ *testing.T, d hostFixture, _ string, explain func(hostFixture)) {
		d.sleepUnfit()
		d.correctAddress()
		explain(d)
		d.w.Pass(time.Minute)
		d.monitor().staysQuiet(time.Hour)
	})
}

func TestPreviousHost_IsReportedAfterItHasJoined(t *testing.T) {
	eachLent(t, "", map[string]string{"closed": specClosed, "disabled": specDisabled, "kill switch": specKill}, func(_ *testing.T, d hostFixture, spec string) {
		d.PowerOff()
		d.spec(spec)
		d.monitor().staysQuiet(time.Hour)
		d.Move("ws-9")
		d.correctAddress()
		d.monitor().awaitAlert(30 * time.Minute)
		d.correctRemoteMachine()
		d.w.Pass(6 * time.Minute)
		d.monitor().staysQuiet(time.Hour)
	})
}

func TestPreviousHost_MaySleepDuringItsLoan(t *testing.T) {
	withLent(t, "", func(_ *testing.T, d hostFixture) {
		d.spec(specOtherHost)
		d.Sleep()
		d.monitor().staysQuiet(time.Hour)
	})
}
