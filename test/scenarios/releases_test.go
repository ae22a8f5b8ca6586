package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/sim"
)

// withEachRelease runs a scenario with the oldest and the newest k0smotron.
func withEachRelease(t *testing.T, scenario func(*testing.T, desk)) {
	t.Helper()
	t.Run("2.3.5", func(t *testing.T) { withDesk(t, scenario) })
	t.Run("2.1.0", func(t *testing.T) { withOptions(t, sim.Options{K0smotron210: true}, scenario) })
}

func TestRefusal_LongerThanATokenLivesEndsInALoan(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	withEachRelease(t, func(t *testing.T, d hostFixture) {
		d.refuse()
		d.w.Pass(25 * time.Hour)
		require.Contains(t, d.SM().Status.Message, "A program of spec.killIfCommands runs")
		require.NotContains(t, d.SM().Status.Message, "text of the host")
		d.Close(sim.Program)
		d.AwaitLent(5 * time.Minute)
	})
}

func TestCorrectedVersion_ReplacesOnlyAMachineWhoseJoinFails(t *testing.T) {
	const curlNotFound = 22
	withDesk(t, func(t *testing.T, d hostFixture) {
		d.Refusal = curlNotFound
		d.add(`"machineTemplate":{"version":"v1.37.44+k0s.0"},"bootstrapSpec":{"spec":{"version":null}}`).w.Pass(time.Minute)
		require.Contains(t, d.SM().Status.Message, "spec.machineTemplate.version is a k0s release")
		d.spec(`"machineTemplate":{"version":"v1.37.4+k0s.0"}`)
		d.w.Await("there is a new Machine", 30*time.Second, func() bool { return d.Joins() == 2 })
		d.Refusal = 0
		d.AwaitLent(5 * time.Minute)
		d.spec(`"machineTemplate":{"version":"v1.37.5+k0s.0"}`)
		d.w.Always("the loan goes on", time.Hour, func() bool { return d.Joins() == 2 && !d.machineDeleted() })
	})
}
