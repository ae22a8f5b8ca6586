package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// Each story runs once for each of the controller's writes and each fault, and has the same end.
func TestFault_AtEveryWrite(t *testing.T) {
	faults := map[string]sim.Answer{"crash": {Crash: true}, "lost answer": {Lose: true}}
	for name, story := range map[string]func(hostFixture){
		"join": func(d hostFixture) {
			d.add(specTainted).AwaitLent(2 * time.Minute)
			d.awaitTaints("lent=1")
			d.awaitCondition("Ready=True/NodeReady", "")
			d.spec(`"nodeTaints":null`)
			d.awaitTaints()
		},
		"reclaim": func(d hostFixture) {
			machine := d.Machine().GetUID()
			d.Start(sim.Program)
			d.awaitOut(v1alpha1.PhaseDisabled)
			d.staysOut()
			d.requireEvents(1, "EmergencyReclaim")
			require.Equal(d.t, machine, d.SM().Status.Reclaim.MachineUID)
			require.False(d.t, d.SM().Spec.IsEnabled())
		},
		"kill switch":     func(d hostFixture) { d.spec(specKill); d.awaitOut(v1alpha1.PhaseTerminated) },
		"deletion":        func(d hostFixture) { d.delete(); d.awaitOut("") },
		"cancelled drain": func(d hostFixture) { d.beginDrain(); d.spec(specOpen); d.AwaitLent(time.Minute); d.staysIn() },
	} {
		for fault, answer := range faults {
			t.Run(name+"/"+fault, func(t *testing.T) {
				if testing.Short() && name != "reclaim" {
					t.Skip("takes seconds: not run with -short")
				}
				for at, writes := 1, 1; at <= writes; at++ {
					withDesk(t, func(t *testing.T, d hostFixture) {
						if name != "join" {
							d.add(`"afterReclaim":"DisableSchedule",` + specNoGrace).AwaitLent(2 * time.Minute)
						}
						writes = 0
						d.w.Intercept(func(r sim.Request) (a sim.Answer) {
							if r.Write() {
								if writes++; writes == at {
									return answer
								}
							}
							return a
						})
						story(d)
						require.Equal(t, 1, d.Joins())
					})
				}
			})
		}
	}
}
