package check

import (
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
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
		"both are equal":            {`{"version":"v1.36.3+k0s.0"}`, "v1.36.3", cluster, ""},
		"the template's wins":       {`{"version":"v1.36.3"}`, "v1.35.3", cluster, "v1.36.3+k0s.0 overrides"},
		"an upgrade has no effect":  {`{"version":"v1.36.1"}`, cluster, "", "overrides spec.machineTemplate.version " + cluster},
		"the Machine's is for bash": {`{"version":"v1.36.1"}`, "v1.36.3'; id #", "", ""},
		"preinstalled":              {`{"preInstalledK0s":true}`, "", cluster, ""},
		"from the user's server":    {`{"version":"v1.35.0","downloadURL":"https://example.org/k0s"}`, "", cluster, ""},
		"from the default server":   {`{"downloadURL":"https://get.k0s.sh"}`, "", cluster, newest},
		"the cluster's is unknown":  {`{}`, "", "", ""},
		"the cluster's is for bash": {`{}`, "", "v1.36.3'; id #", ""},
	} {
		sm := &machine{}
		sm.Spec.BootstrapSpec.Kind, sm.Spec.BootstrapSpec.Spec.Raw = "K0sWorkerConfig", []byte(tt.spec)
		if tt.ofMachine != "" {
			sm.Spec.MachineTemplate = &v1beta1.MachineTemplate{Version: tt.ofMachine}
		}
		found := k0sVersion(sm, tt.ofCluster)
		if tt.want == "" {
			require.Empty(t, found, name)
			continue
		}
		require.Len(t, found, 1, name)
		require.Equal(t, Warning, found[0].Level, name)
		require.Contains(t, found[0].Message, tt.want, name)
		require.Contains(t, found[0].Next, `{"machineTemplate":{"version":"`+cluster+`"},"bootstrapSpec":{"spec":{"version":null}}}`, name)

		sm.Spec.BootstrapSpec.Kind = "KubeadmConfig"
		require.Empty(t, k0sVersion(sm, tt.ofCluster), name)
	}
}

func TestK0sVersions_ComparesEachMachineWithItsOwnCluster(t *testing.T) {
	clusterKind := capi.Kind("Cluster")
	planeKind := schema.GroupVersionKind{Group: "controlplane.cluster.x-k8s.io", Version: "v1beta2", Kind: "K0smotronControlPlane"}
	mapper := meta.NewDefaultRESTMapper([]schema.GroupVersion{planeKind.GroupVersion()})
	mapper.Add(planeKind, meta.RESTScopeNamespace)
	mapper.Add(clusterKind.GroupVersion().WithKind("Machine"), meta.RESTScopeNamespace)
	api := fake.NewClientBuilder().WithScheme(runtime.NewScheme()).WithRESTMapper(mapper)
	var machines []machine
	for _, cluster := range []struct{ namespace, name, version string }{{"a", "one", "v1.35.0"}, {"a", "two", "v1.36.0"}, {"b", "one", "v1.37.0"}} {
		for kind, spec := range map[schema.GroupVersionKind]map[string]any{
			clusterKind: {"controlPlaneRef": map[string]any{"apiGroup": planeKind.Group, "kind": planeKind.Kind, "name": cluster.name}},
			planeKind:   {"version": cluster.version},
		} {
			object := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
			object.SetGroupVersionKind(kind)
			object.SetNamespace(cluster.namespace)
			object.SetName(cluster.name)
			api.WithObjects(object)
		}
		sm := machine{}
		sm.Namespace, sm.Name, sm.Spec.ClusterName = cluster.namespace, "ws-"+cluster.name, cluster.name
		sm.Spec.BootstrapSpec.Kind, sm.Spec.BootstrapSpec.Spec.Raw = "K0sWorkerConfig", []byte(`{"version":"v1.35.0"}`)
		machines = append(machines, sm)
	}

	found := (&Checker{Client: api.Build()}).K0sVersions(t.Context(), machines).Findings
	require.Len(t, found, 2)
	require.Equal(t, []string{"a/ws-two"}, found[0].Objects)
	require.Contains(t, found[0].Message, "the cluster's v1.36.0")
	require.Equal(t, []string{"b/ws-one"}, found[1].Objects)
	require.Contains(t, found[1].Message, "the cluster's v1.37.0")
}

func TestCorrectVersion_AsksForAnEditIfTheFormatOfAMirrorChanges(t *testing.T) {
	const older, newer = "io.containerd.grpc.v1.cri", "io.containerd.cri.v1.images"
	for _, tt := range []struct{ plugin, wanted, command string }{
		{older, "v1.36.0+k0s.0", "edit"}, {older, "v1.35.2+k0s.0", "patch"}, {newer, "v1.37.0+k0s.0", "patch"}, {newer, "v1.35.2+k0s.0", "edit"},
	} {
		sm := &machine{}
		sm.Spec.BootstrapSpec.Spec.Raw = []byte(`{"files":[{"content":"[plugins.'` + tt.plugin + `'.registry]"}]}`)
		require.Contains(t, correctVersion(sm, tt.wanted, false), "kubectl "+tt.command+" sm NAME", tt)
		require.Contains(t, correctVersion(sm, tt.wanted, false), tt.wanted, tt)
		require.NotRegexp(t, "remove|null", correctVersion(sm, tt.wanted, true), tt)
	}
}

// withVersions returns a machine with a deprecated and a current version, either of which may be "".
func withVersions(deprecated, current string) *machine {
	sm := &machine{}
	sm.Spec.BootstrapSpec.Kind, sm.Spec.BootstrapSpec.Spec.Raw = "K0sWorkerConfig", []byte(`{"version":"`+deprecated+`"}`)
	sm.Spec.MachineTemplate = &v1beta1.MachineTemplate{Version: current}
	return sm
}

func TestK0sVersion_AdvisesAnOlderK0sOnlyIfThePresentOneDoesNotFit(t *testing.T) {
	const cluster = "v1.36.3+k0s.2"
	for name, tt := range map[string]struct{ deprecated, current, ofCluster, want string }{
		"an older build":           {cluster, "v1.36.3", cluster, cluster},
		"an older patch":           {cluster, "v1.36.1", cluster, cluster},
		"the cluster's is unknown": {cluster, "v1.35.9", "", cluster},
		"the cluster's is older":   {"v1.36.10+k0s.0", "v1.35.9", cluster, "v1.36.10+k0s.0"},
		"an upgrade":               {cluster, "v1.36.10", cluster, "v1.36.10+k0s.0"},
		"too new for the cluster":  {"v1.37.4", "v1.36.1", cluster, "v1.36.1+k0s.0"},
	} {
		found := k0sVersion(withVersions(tt.deprecated, tt.current), tt.ofCluster)
		require.Len(t, found, 1, name)
		require.Contains(t, found[0].Next, `{"machineTemplate":{"version":"`+tt.want+`"}`, name)
	}
}
