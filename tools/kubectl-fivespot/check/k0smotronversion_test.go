package check

import (
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestK0sVersions_FailsOnlyIfItSeesAnOldK0smotron(t *testing.T) {
	const image, digest = "quay.io/k0sproject/k0smotron", "@sha256:0123"
	for name, tt := range map[string]struct {
		image, role string
		replicas    int32
		fails       bool
	}{
		"from clusterctl":    {image + ":v2.0.5", "bootstrap", 1, true},
		"from install.yaml":  {image + ":v2.0.3", "", 1, true},
		"from a mirror":      {"mirror.test:5000/k0smotron:v2.0.4" + digest, "all", 1, true},
		"version 1":          {image + ":v1.10.12", "", 1, true},
		"2.1":                {image + ":v2.1.0", "", 1, false},
		"2.10":               {image + ":v2.10.0", "", 1, false},
		"10.0":               {image + ":v10.0.0", "", 1, false},
		"latest":             {image + ":latest", "", 1, false},
		"only a digest":      {image + digest, "", 1, false},
		"another image":      {"example.org/patched-k0smotron:v1.0.0", "", 1, false},
		"another controller": {image + ":v2.0.5", "infrastructure", 1, false},
		"scaled to 0":        {image + ":v2.0.5", "", 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := &appsv1.Deployment{Namespace: "k0smotron", Name: "manager", Labels: map[string]string{"app.kubernetes.io/part-of": "k0smotron"}}
			d.Spec.Replicas, d.Spec.Template.Spec.Containers = &tt.replicas, []corev1.Container{{Image: tt.image}}
			if tt.role != "" {
				d.Spec.Template.Spec.Containers[0].Args = []string{"--enable-controller=" + tt.role}
			}
			checker := &Checker{Client: fake.NewClientBuilder().WithObjects(d).Build()}
			found := checker.K0sVersions(t.Context(), []machine{*withVersions("", "v1.37.4")}).Findings
			if !tt.fails {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1)
			require.Equal(t, Error, found[0].Level)
		})
	}
}

func TestK0sVersion_KeepsTheDeprecatedFieldForAnOldK0smotron(t *testing.T) {
	const cluster, old = "v1.36.3+k0s.2", "v2.0.5"
	const both = `{"machineTemplate":{"version":"` + cluster + `"},"bootstrapSpec":{"spec":{"version":"` + cluster + `"}}}`
	for name, tt := range map[string]struct {
		deprecated, current string
		level               Level
	}{
		"only the Machine's":        {"", cluster, Error},
		"the Machine's differs":     {"", "v1.35.0", Error},
		"the Machine's is for sh":   {"", "v1.36.3'; id #", Error},
		"none":                      {"", "", Warning},
		"both differ":               {"v1.36.1", cluster, Warning},
		"the deprecated one is old": {"v1.35.0", "", Warning},
	} {
		found := k0sVersionWithOld(withVersions(tt.deprecated, tt.current), cluster, old)
		require.Len(t, found, 1, name)
		require.Equal(t, tt.level, found[0].Level, name)
		require.Contains(t, found[0].Next, both, name)
	}
	require.Empty(t, k0sVersionWithOld(withVersions(cluster, cluster), cluster, old), "the advice is followed")
	require.Empty(t, k0sVersionWithOld(withVersions(cluster, ""), cluster, old))
	require.NotContains(t, k0sVersionWithOld(withVersions("", "v1.36.3'; id #"), "", old)[0].Next, "; id")

	preinstalled := withVersions("", cluster)
	preinstalled.Spec.BootstrapSpec.Spec.Raw = []byte(`{"preInstalledK0s":true}`)
	require.Empty(t, k0sVersionWithOld(preinstalled, cluster, old))
}
