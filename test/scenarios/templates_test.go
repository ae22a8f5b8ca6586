package scenarios

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
