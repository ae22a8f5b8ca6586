package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const specPattern = `"killIfCommands":["idea","studio*"]`

func TestBadEntry_KeepsTheMachineOutUntilItIsCorrected(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"open schedule":   func(d hostFixture) { d.add(specPattern) },
		"closed schedule": func(d hostFixture) { d.add(specPattern + "," + specClosed) },
		"not joined yet":  func(d hostFixture) { d.addRefusing(""); d.spec(specPattern) },
	}, func(_ *testing.T, d hostFixture, _ string, begin func(hostFixture)) {
		begin(d)
		d.awaitKeptOut(v1beta1.ReasonInvalidEntry, `spec.killIfCommands[1]: "studio*": is a pattern`)
		d.Close(sim.Program)
		d.spec(`"killIfCommands":["idea","studio"],` + specOpen)
		d.AwaitLent(time.Minute)
	})
}

func TestBadEntry_ALentMachineKeepsItsListAndCanLeave(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"reclaim":     func(d hostFixture) { d.Start(sim.Program); d.awaitOut(v1beta1.PhaseDisabled) },
		"schedule":    func(d hostFixture) { d.spec(specClosed); d.awaitOut(v1beta1.PhaseError) },
		"disabled":    func(d hostFixture) { d.spec(specDisabled); d.awaitOut(v1beta1.PhaseDisabled) },
		"kill switch": func(d hostFixture) { d.spec(specKill); d.awaitOut(v1beta1.PhaseTerminated) },
		"deletion":    func(d hostFixture) { d.delete(); d.awaitOut("") },
	}, func(t *testing.T, d hostFixture, end func(hostFixture)) {
		d.spec(`"killIfCommands":["idea","studio*","comm:/usr/bin/code","~/bin/zed"]`)
		d.awaitCondition("AgentReady=False/InvalidEntry", "studio*")
		d.w.Pass(time.Hour)
		d.staysIn()
		require.Equal(t, 1, d.Joins())
		require.Contains(t, d.AgentConfig().Data[reclaim.ConfigKey], "studio*")
		require.Contains(t, d.AgentConfig().Data[reclaim.ConfigKey], "~/bin/zed")
		end(d)
	})
}

func TestBadEntry_OneThatTheAgentWouldNotGetKeepsTheMachineOut(t *testing.T) {
	each(t, map[string]func(hostFixture){
		"disabled":    func(d hostFixture) { d.spec(specDisabled); d.awaitOut(v1beta1.PhaseDisabled) },
		"kill switch": func(d hostFixture) { d.spec(specKill); d.awaitOut(v1beta1.PhaseTerminated) },
		"deletion":    func(d hostFixture) { d.delete(); d.awaitOut("") },
	}, func(_ *testing.T, d hostFixture, _ string, end func(hostFixture)) {
		d.add(`"killIfCommands":["idea","comm:/usr/bin/code"]`).awaitKeptOut(v1beta1.ReasonInvalidEntry, `spec.killIfCommands[1]: "comm:/usr/bin/code"`)
		end(d)
	})
}
