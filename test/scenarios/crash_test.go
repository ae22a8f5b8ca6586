package scenarios

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

// stories have the same end whatever fails.
var stories = map[string]func(hostFixture){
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
		d.awaitOut(v1beta1.PhaseDisabled)
		d.staysOut()
		d.requireEvents(1, "EmergencyReclaim")
		require.Equal(d.t, machine, d.SM().Status.Reclaim.MachineUID)
		require.False(d.t, d.SM().Spec.IsEnabled())
	},
	"kill switch":     func(d hostFixture) { d.spec(specKill); d.awaitOut(v1beta1.PhaseTerminated) },
	"deletion":        func(d hostFixture) { d.delete(); d.awaitOut("") },
	"cancelled drain": func(d hostFixture) { d.beginDrain(); d.spec(specOpen); d.AwaitLent(time.Minute); d.staysIn() },
	"drain that times out without SSH": func(d hostFixture) {
		d.Move("ws-9")
		d.spec(`"nodeDrainTimeout":"90s"`)
		d.beginDrain()
		d.w.Pass(90 * time.Second)
		d.isEmptyUntilSSHAnswers(v1beta1.PhaseInactive)
	},
	"kill switch without SSH": func(d hostFixture) {
		d.Move("ws-9")
		d.spec(specKill)
		d.isEmptyUntilSSHAnswers(v1beta1.PhaseTerminated)
	},
}

func (d hostFixture) isEmptyUntilSSHAnswers(then v1beta1.Phase) {
	d.t.Helper()
	d.w.Pass(70 * time.Second)
	require.True(d.t, d.isEmpty())
	d.Move(d.Name)
	d.w.Await("the Machine is deleted", 2*time.Minute, d.machineDeleted)
	d.awaitOut(then)
}

// tell runs a story in which decide answers the controller's requests.
func tell(t *testing.T, name string, decide func(hostFixture, sim.Request) sim.Answer) {
	t.Helper()
	if testing.Short() && name != "reclaim" {
		t.Skip("takes seconds: not run with -short")
	}
	withDesk(t, func(t *testing.T, d hostFixture) {
		if name != "join" {
			d.add(`"afterReclaim":"DisableSchedule",` + specNoGrace).AwaitLent(2 * time.Minute)
		}
		d.w.Intercept(func(r sim.Request) sim.Answer { return decide(d, r) })
		stories[name](d)
		require.Equal(t, 1, d.Joins())
		require.Less(t, d.Beside(), 10*time.Second)
	})
}

// Each story runs once for each of the controller's writes and each fault.
func TestFault_AtEveryWrite(t *testing.T) {
	for name := range stories {
		for fault, answer := range map[string]sim.Answer{"crash": {Crash: true}, "lost answer": {Lose: true}} {
			t.Run(name+"/"+fault, func(t *testing.T) {
				for at, writes := 1, 1; at <= writes; at++ {
					writes = 0
					tell(t, name, func(_ hostFixture, r sim.Request) (a sim.Answer) {
						if r.Write() {
							if writes++; writes == at {
								return answer
							}
						}
						return a
					})
				}
			})
		}
	}
}

// Each story runs once for each kind of request in it, which is refused for 30 s from its first use.
func TestFault_LastsForEachKindOfRequest(t *testing.T) {
	// A Node is only deleted once its request is confirmed and recorded. Without the confirmation, the
	// guard ends the pods within the 10 s of an outage, which tell checks.
	excused := map[string][]sim.Rule{"get Node": {sim.RuleNodeGone, sim.RuleOwnerFirst}, "patch ScheduledMachine/status": {sim.RuleNodeGone}}
	for name := range stories {
		t.Run(name, func(t *testing.T) {
			kinds := []string{"none"}
			for i := 0; i < len(kinds); i++ {
				t.Run(kinds[i], func(t *testing.T) {
					var first time.Time
					tell(t, name, func(d hostFixture, r sim.Request) sim.Answer {
						if !slices.Contains(kinds, r.String()) {
							kinds = append(kinds, r.String())
						}
						if r.String() != kinds[i] {
							return sim.Answer{}
						}
						if first = cmp.Or(first, time.Now()); time.Since(first) >= 30*time.Second {
							return sim.Answer{}
						}
						d.w.Allow(excused[r.String()]...)
						return webhookFails
					})
				})
			}
		})
	}
}
