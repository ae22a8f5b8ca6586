package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/sim"
)

func TestLentMachine_IsKeptWhenItsTemplatesChangeVersion(t *testing.T) {
	for name, change := range map[string]string{
		"k0s": `"bootstrapSpec":{"spec":{"version":"v1.38.0+k0s.0"}}`,
		"k0smotron's API": `"bootstrapSpec":{"apiVersion":"bootstrap.cluster.x-k8s.io/v1beta2","spec":{"preStartCommands":null,"preK0sCommands":["install-drivers"]}},
			"infrastructureSpec":{"apiVersion":"infrastructure.cluster.x-k8s.io/v1beta2"}`,
	} {
		t.Run(name, func(t *testing.T) {
			withLent(t, specOwnCommands, func(t *testing.T, d hostFixture) {
				machine := d.Machine().GetUID()
				d.spec(change)
				d.w.Always("it takes pods", 6*time.Hour, d.Schedulable)
				require.Equal(t, machine, d.Machine().GetUID())
				require.Equal(t, 1, d.Joins())
			})
		})
	}
}

// The CRD turns an omitted spec.infrastructureSpec.spec into {}.
func TestOmittedInfrastructure_IsAnInvalidSpec(t *testing.T) {
	withDesk(t, func(_ *testing.T, d hostFixture) {
		d.w.Add(d.Name, func(sm *v1beta1.ScheduledMachine) { sm.Spec.InfrastructureSpec.Spec.Raw = []byte("{}") })
		d.awaitCondition("TemplatesValid=False/InvalidSpec", "spec.infrastructureSpec.spec")
		d.awaitCondition("Ready=False/InvalidSpec", "spec.infrastructureSpec.spec")
		d.staysOut()
	})
}

func TestOmittedInfrastructure_KeepsALoanThatCanStillEnd(t *testing.T) {
	eachLent(t, specNoGrace, map[string]func(hostFixture){
		"schedule":    func(d hostFixture) { d.spec(specClosed) },
		"kill switch": func(d hostFixture) { d.spec(specKill) },
		"reclaim":     func(d hostFixture) { d.Start(sim.Program) },
	}, func(_ *testing.T, d hostFixture, end func(hostFixture)) {
		d.spec(`"infrastructureSpec":{"spec":{"address":null,"port":null,"user":null,"sshKeyRef":null}}`)
		d.awaitCondition("TemplatesValid=False/InvalidSpec", "spec.infrastructureSpec.spec")
		d.staysIn()
		end(d)
		d.await("the Machine is gone and the host is clean", func() bool { return d.Machine() == nil && d.Clean() })
	})
}
