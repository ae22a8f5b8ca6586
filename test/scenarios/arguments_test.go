package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

const specInnerQuotes = `"bootstrapSpec":{"spec":{"args":["--kubelet-extra-args=--port=\"10260\""]}}`

func TestQuotedKubeletFlag_KeepsTheMachineOutUntilItIsCorrected(t *testing.T) {
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.add(specInnerQuotes).awaitCondition("TemplatesValid=False/InvalidSpec", "spec.bootstrapSpec.spec.args")
		d.w.Always("no Machine is created", 10*time.Minute, func() bool { return d.Joins() == 0 })
		require.Equal(t, v1beta1.PhaseError, d.SM().Status.Phase)
		d.spec(`"bootstrapSpec":{"spec":{"args":null}}`)
		d.AwaitLent(3 * time.Minute)
	})
}

func TestQuotedKubeletFlag_ALentMachineStaysAndCanLeave(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"reclaim":  func(d hostFixture) { d.Start(sim.Program); d.awaitOut(v1beta1.PhaseDisabled) },
		"schedule": func(d hostFixture) { d.spec(specClosed); d.awaitOut(v1beta1.PhaseError) },
	}, func(t *testing.T, d hostFixture, end func(hostFixture)) {
		d.spec(specInnerQuotes)
		d.w.Pass(time.Hour)
		d.staysIn()
		require.Equal(t, 1, d.Joins())
		end(d)
	})
}
