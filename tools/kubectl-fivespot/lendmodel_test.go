package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// discovered is a cluster that serves the kinds of a RESTMapper.
type discovered struct {
	client.Client
	mapper meta.RESTMapper
}

func (d discovered) RESTMapper() meta.RESTMapper { return d.mapper }

// serving returns a cluster with these versions of K0sWorkerConfig and of RemoteMachine.
func serving(bootstrap, infrastructure string) client.Client {
	mapper := meta.NewDefaultRESTMapper(nil)
	for kind, versions := range map[schema.GroupKind]string{
		{Group: "bootstrap.cluster.x-k8s.io", Kind: "K0sWorkerConfig"}:    bootstrap,
		{Group: "infrastructure.cluster.x-k8s.io", Kind: "RemoteMachine"}: infrastructure,
		{Group: capi.Group, Kind: "Machine"}:                              "v1beta2",
	} {
		for version := range strings.FieldsSeq(versions) {
			mapper.Add(kind.WithVersion(version), meta.RESTScopeNamespace)
		}
	}
	child := capi.EmptyCluster(capi.V1Beta2)
	child.SetNamespace("team-a")
	child.SetName("child")
	return discovered{newAPI(child), mapper}
}

func TestLend_WritesV1beta2OnlyWhereV1beta1IsGone(t *testing.T) {
	const both, named = "v1beta1 v1beta2", "--cluster-name=child --k0s-version=1.34.1"
	for name, tt := range map[string]struct{ bootstrap, infrastructure, flags, wantBootstrap, wantInfrastructure string }{
		"both versions are served":     {both, both, named, "v1beta1", "v1beta1"},
		"k0smotron is not installed":   {"", "", named, "v1beta1", "v1beta1"},
		"v1beta1 is gone":              {"v1beta2", "v1beta2", named, "v1beta2", "v1beta2"},
		"the Cluster is looked up":     {"v1beta2", "v1beta2", "--k0s-version=1.34.1", "v1beta2", "v1beta2"},
		"one provider has dropped it":  {both, "v1beta2", named, "v1beta1", "v1beta2"},
		"a server dry run":             {"v1beta2", "v1beta2", named + " --dry-run=server", "v1beta2", "v1beta2"},
		"a client dry run is offline":  {"v1beta2", "v1beta2", named + " --dry-run=client", "v1beta1", "v1beta1"},
		"a template keeps its version": {"v1beta2", "v1beta2", "--like=testdata/lend-1.7.1.yaml", "v1beta1", "v1beta1"},
	} {
		t.Run(name, func(t *testing.T) {
			command := append(strings.Fields("lend ws-2 --address=ws-2.test "+tt.flags), "--ssh-key", keyFile(t))
			items := decode[v1alpha1.ScheduledMachineList](t, serving(tt.bootstrap, tt.infrastructure), command...).Items
			spec := items[len(items)-1].Spec // a dry run prints the Secret first
			require.Equal(t, "bootstrap.cluster.x-k8s.io/"+tt.wantBootstrap, spec.BootstrapSpec.APIVersion)
			require.Equal(t, "infrastructure.cluster.x-k8s.io/"+tt.wantInfrastructure, spec.InfrastructureSpec.APIVersion)
		})
	}
}

func TestLend_ReportsAMistakeBeforeAMissingCluster(t *testing.T) {
	_, notes := dryRun(t, "", "ws-1", "--address=ws-1.test", "--dry-run=server")
	require.Contains(t, notes, "ws-1 has no SSH key")
	_, notes = dryRun(t, "", "ws-1", "--address=ws-1.test", "--dry-run=server", "--ssh-secret=key")
	require.Contains(t, notes, "no cluster")
}

func TestLend_CopiesTheServerSample(t *testing.T) {
	items := decode[v1alpha1.ScheduledMachineList](t, nil, "lend", "server-2", "--address=server-2.test", "--dry-run=client",
		"--like=../../deploy/samples/scheduledmachine-server.yaml").Items
	require.Len(t, items, 1)
	require.Empty(t, items[0].Spec.KillIfCommands)
	require.Equal(t, v1alpha1.HostPriorityNormal, items[0].Spec.HostPriority)
	require.Equal(t, "0%", items[0].Spec.MemoryReserve)
}
