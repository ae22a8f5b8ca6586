package check

import (
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

func TestK0sVersion(t *testing.T) {
	const cluster, other, newest = "v1.36.3+k0s.2", "another minor version", "installs the newest"
	for name, tt := range map[string]struct{ spec, ofMachine, ofCluster, want string }{
		"another patch":             {`{"version":"v1.36.1+k0s.0"}`, "", cluster, ""},
		"another spelling":          {`{"version":"1.36.3-k0s.2"}`, "", cluster, ""},
		"newer":                     {`{"version":"v1.37.0+k0s.0"}`, "", cluster, other},
		"older":                     {`{"version":"v1.3.6"}`, "", cluster, other},
		"none":                      {`{}`, "", cluster, newest},
		"the Machine's fits":        {`{}`, "v1.36.3", cluster, ""},
		"the Machine's differs":     {`{}`, "v1.35.3", cluster, other},
		"the template's wins":       {`{"version":"v1.36.3"}`, "v1.35.3", cluster, ""},
		"preinstalled":              {`{"preInstalledK0s":true}`, "", cluster, ""},
		"from the user's server":    {`{"version":"v1.35.0","downloadURL":"https://example.org/k0s"}`, "", cluster, ""},
		"from the default server":   {`{"downloadURL":"https://get.k0s.sh"}`, "", cluster, newest},
		"the cluster's is unknown":  {`{}`, "", "", ""},
		"the cluster's is for bash": {`{}`, "", "v1.36.3'; id #", ""},
	} {
		sm := &machine{}
		sm.Spec.BootstrapSpec.Kind, sm.Spec.BootstrapSpec.Spec.Raw = "K0sWorkerConfig", []byte(tt.spec)
		if tt.ofMachine != "" {
			sm.Spec.MachineTemplate = &v1alpha1.MachineTemplate{Version: tt.ofMachine}
		}
		found := k0sVersion(sm, tt.ofCluster)
		if tt.want == "" {
			require.Empty(t, found, name)
			continue
		}
		require.Len(t, found, 1, name)
		require.Equal(t, Warning, found[0].Level, name)
		require.Contains(t, found[0].Message, tt.want, name)
		require.Contains(t, found[0].Next, `"version":"`+cluster+`"`, name)

		sm.Spec.BootstrapSpec.Kind = "KubeadmConfig"
		require.Empty(t, k0sVersion(sm, tt.ofCluster), name)
	}
}

func TestCorrectVersion_AsksForAnEditIfTheFormatOfAMirrorChanges(t *testing.T) {
	const older, newer = "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images"
	for _, tt := range []struct{ plugin, wanted, command string }{
		{older, "v1.36.0+k0s.0", "edit"}, {older, "v1.35.2+k0s.0", "patch"}, {newer, "v1.37.0+k0s.0", "patch"}, {newer, "v1.35.2+k0s.0", "edit"},
	} {
		sm := &machine{}
		sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"files":[{"content":"[plugins.'` + tt.plugin + `'.registry]"}]}`)
		require.Contains(t, correctVersion(sm, tt.wanted), "kubectl "+tt.command+" sm NAME", tt)
		require.Contains(t, correctVersion(sm, tt.wanted), tt.wanted, tt)
	}
}
