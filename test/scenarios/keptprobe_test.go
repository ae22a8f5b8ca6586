package scenarios

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// requireFewProbes lets three minutes pass, each with fewer than ten probes.
func (d hostFixture) requireFewProbes(probes *int) {
	d.t.Helper()
	for minute := range 3 {
		*probes = 0
		d.w.Pass(time.Minute)
		require.Less(d.t, *probes, 10, "minute %d", minute+1)
	}
}

func TestFailingWebhook_DoesNotFloodAHostThatWaitsToJoin(t *testing.T) {
	for _, delay := range []time.Duration{0, 3 * time.Second, 5 * time.Second} {
		t.Run(fmt.Sprint("fails after ", delay), func(t *testing.T) {
			withProbeCount(t, func(t *testing.T, d hostFixture, probes *int) {
				repair := d.answer("create Machine", sim.Answer{Delay: delay, Refuse: webhookFails.Refuse})
				d.add("").requireFewProbes(probes)
				require.Equal(t, v1beta1.ReasonAPIError, d.Condition(v1beta1.ConditionReady).Reason)
				repair()
				d.AwaitLent(2 * time.Minute)
			})
		})
	}
}

func TestFailingWebhook_DoesNotFloodAHostThatLeaves(t *testing.T) {
	withProbeCount(t, func(_ *testing.T, d hostFixture, probes *int) {
		d.add(specNoGrace).AwaitLent(5 * time.Minute)
		repair := d.answer("delete Machine", webhookFails)
		d.spec(specClosed)
		d.requireFewProbes(probes)
		repair()
		d.AwaitPhase(v1beta1.PhaseInactive, 2*time.Minute)
	})
}

func TestKeptProbe_CreatesNoMachineForAnotherComputer(t *testing.T) {
	each(t, map[string]func(hostFixture) (end func()){
		"failing webhook": func(d hostFixture) func() { return d.answer("create Machine", webhookFails) },
		"slow child":      func(d hostFixture) func() { return d.answer(listConfigMaps, sim.Answer{Delay: 5 * time.Second}) },
	}, func(t *testing.T, d hostFixture, _ string, delay func(hostFixture) func()) {
		d.w.Pass(time.Second) // the controller connects
		end := delay(d)
		d.addKnown()
		d.w.Pass(3 * time.Second)
		d.Move("home")
		d.other("colleague").Move(d.Name)
		end()
		d.staysOut()
		require.True(t, d.showsMismatch())
	})
}
