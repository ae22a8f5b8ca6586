package stored

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/source"
)

const (
	// release203 is the last release whose samples have the version of k0s in the K0sWorkerConfig.
	release203 = "248823d6"
	// release204 is the first release whose samples have it in machineTemplate.
	release204 = "dd415a39"
)

// Flux uses server-side apply, which turns an object into null when it removes its last field.
func TestSamples_ReplaceEarlierOnesWithServerSideApply(t *testing.T) {
	current := source.Current(t)
	for _, release := range []string{release203, release204, source.PreviousRelease} {
		t.Run(release, func(t *testing.T) {
			earlier := source.Checkout(t, release)
			server := controlplane.ForTest(t, controlplane.Options{CAPI: true, CRDs: []string{
				current.Path("deploy/crds"), current.Path("deploy/schedules"), current.Path("test/framework/stubk0smotron/crds"),
			}})
			for _, args := range [][]string{
				{"create", "namespace", "work"},
				{"apply", "--server-side", "-f", earlier.Path("deploy/samples")}, // cluster.yaml comes first, and has the namespace
				{"apply", "--server-side", "-f", current.Path("deploy/samples")},
			} {
				_, err := server.RunKubectl(t.Context(), args...)
				require.NoError(t, err)
			}
		})
	}
}
