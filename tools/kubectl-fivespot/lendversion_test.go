package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// withDeprecatedVersion returns a cluster whose machine ws-1 has its version in spec.bootstrapSpec.
func withDeprecatedVersion(t *testing.T) client.Client {
	t.Helper()
	api := withModel(t)
	sm := stored(t, api, "ws-1")
	sm.Spec.MachineTemplate, sm.Spec.BootstrapSpec.Spec.Raw = nil, []byte(`{"version":"v1.34.1+k0s.0"}`)
	require.NoError(t, api.Update(t.Context(), sm))
	return api
}

func TestLend_VersionFlagRemovesTheDeprecatedFieldFromACopy(t *testing.T) {
	api := withDeprecatedVersion(t)
	_, err := run(t, api, strings.Fields("lend ws-2 --address=ws-2.test --like=ws-1 --k0s-version=1.37.4")...)
	require.NoError(t, err)
	spec := stored(t, api, "ws-2").Spec
	require.Equal(t, "v1.37.4+k0s.0", spec.MachineTemplate.Version)
	require.JSONEq(t, "{}", string(spec.BootstrapSpec.Spec.Raw))
}

func TestLend_ComparesTheVersionWhereverItIs(t *testing.T) {
	const host = "ws-1 --address=ws-1.test:2222 --like=ws-1 "
	api := withDeprecatedVersion(t)
	require.NotContains(t, lendNotes(t, api, host+"--k0s-version=1.34.1"), "not changed")
	require.Contains(t, lendNotes(t, api, host+"--k0s-version=1.37.4"),
		`{"spec":{"bootstrapSpec":{"spec":{"version":null}},"machineTemplate":{"version":"v1.37.4+k0s.0"}}}`)
}

func TestLend_AcceptsOnlyAVersionThatClusterAPIAccepts(t *testing.T) {
	for typed, want := range map[string]string{
		"1.37.4": "v1.37.4+k0s.0", "V1.37.4-k0s.1": "v1.37.4+k0s.1", "v1.38.0-rc.1+k0s.0": "v1.38.0-rc.1+k0s.0",
		"1.37": "", "v1.37+k0s.0": "", "1.37.x": "", "1.37.4.1": "", "1.037.4": "", "1.37.4+": "", "1.37.4+k0s_0": "",
	} {
		manifest, notes := dryRun(t, twoHosts, "--ssh-secret=k", "--k0s-version="+typed)
		if want == "" {
			require.Empty(t, manifest, typed)
			require.Contains(t, notes, "is not a release of k0s", typed)
			continue
		}
		require.Contains(t, manifest, "version: "+want+"\n", notes)
	}
}

func TestLend_FillsAKeyWithoutAValue(t *testing.T) {
	manifest, notes := dryRun(t, twoHosts, "--ssh-secret=k", "--for=1h", "--like="+templateWith(t, "null", "machineTemplate:"))
	require.Contains(t, manifest, "version: v1.34.1+k0s.0\n", notes)
	require.Contains(t, manifest, "name: k\n")
}
