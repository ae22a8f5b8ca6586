package k0smotron

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

func TestHasOwnNetwork(t *testing.T) {
	for sample, want := range map[string]bool{"own-address": true, "offline": false, "desk": false} {
		manifest, err := os.ReadFile("../../deploy/samples/scheduledmachine-" + sample + ".yaml")
		require.NoError(t, err)
		var sm v1alpha1.ScheduledMachine
		require.NoError(t, yaml.UnmarshalStrict(manifest, &sm))
		require.Equal(t, want, HasOwnNetwork(&sm), sample)
	}
	require.False(t, HasOwnNetwork(&v1alpha1.ScheduledMachine{}))
}
