package main

import (
	"errors"
	"slices"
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

// unanswered is a RESTMapper whose discovery of v1beta1 fails.
type unanswered struct{ meta.RESTMapper }

func (u unanswered) RESTMapping(kind schema.GroupKind, versions ...string) (*meta.RESTMapping, error) {
	if slices.Contains(versions, "v1beta1") {
		return nil, errors.New("the server is currently unable to handle the request")
	}
	return u.RESTMapper.RESTMapping(kind, versions...)
}

func TestLend_KeepsV1beta1IfItsDiscoveryFails(t *testing.T) {
	api := serving("v1beta1 v1beta2", "v1beta1 v1beta2")
	spec := decode[v1alpha1.ScheduledMachineList](t, discovered{api, unanswered{api.RESTMapper()}},
		"lend", "ws-2", "--address=ws-2.test", "--cluster-name=child", "--k0s-version=1.34.1", "--ssh-key", keyFile(t)).Items[0].Spec
	require.Equal(t, "bootstrap.cluster.x-k8s.io/v1beta1", spec.BootstrapSpec.APIVersion)
	require.Equal(t, "infrastructure.cluster.x-k8s.io/v1beta1", spec.InfrastructureSpec.APIVersion)
}

func TestLend_NamesAFieldWithTheWrongType(t *testing.T) {
	const quote, correct = "; put the value in quotes", "; correct the value"
	for field, want := range map[string]string{
		"memoryReserve: 0":                          "spec.memoryReserve contains a number where a string is expected" + quote,
		"machineTemplate: {labels: {gpu: true}}":    "spec.machineTemplate.labels contains a boolean where a string is expected" + quote,
		"schedule: {windows: [{hoursOfDay: [19]}]}": "spec.schedule.windows.hoursOfDay contains a number where a string is expected" + quote,
		"memoryReserve: [4Gi]":                      "spec.memoryReserve contains a list where a string is expected" + correct,
		"killIfCommands: idea":                      "spec.killIfCommands contains a string where a list is expected" + correct,
		"nodeTaints: {key: lent}":                   "spec.nodeTaints contains an object where a list is expected" + correct,
		"nodeTaints: ['lent:NoSchedule']":           "spec.nodeTaints contains a string where an object is expected" + correct,
		"killSwitch: 'false'":                       "spec.killSwitch contains a string where true or false is expected" + correct,
		"priority: 1.5":                             "spec.priority contains a number where an integer is expected" + correct,
	} {
		template := templateWith(t, "{name: key}", field)
		_, err := run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "--like", template)
		require.EqualError(t, err, "--like "+template+": "+want)
		_, err = run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "--like", template, "--host-networking=Shared")
		require.EqualError(t, err, "--like "+template+": "+want)
	}
}

func TestLend_NamesAFieldThatIsNoObject(t *testing.T) {
	_, err := run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "--ssh-secret=other", "--like", templateWith(t, "key", "priority: 1"))
	require.EqualError(t, err, "spec.infrastructureSpec.spec.sshKeyRef of the template must be an object, so that its field name can be set")
}

// Scripts may correct the manifest before they apply it.
func TestLend_PrintsAManifestWithTheWrongType(t *testing.T) {
	out, err := run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "-o=yaml", "--like", templateWith(t, "{name: key}", "memoryReserve: 0"))
	require.NoError(t, err)
	require.Contains(t, out, "memoryReserve: 0\n")
}

// templateWith returns the path of a manifest with a value for sshKeyRef, and another field of the spec.
func templateWith(t *testing.T, sshKeyRef, field string) string {
	t.Helper()
	return file(t, "apiVersion: 5spot.finos.org/v1beta1\nkind: ScheduledMachine\nspec:\n  "+field+
		"\n  infrastructureSpec: {kind: RemoteMachine, spec: {sshKeyRef: "+sshKeyRef+"}}\n")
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

// Admission refuses a new machine whose own hours have no zone.
func TestLend_GivesATemplatesHoursAZone(t *testing.T) {
	t.Setenv("TZ", "Asia/Tokyo")
	const hours = "schedule: {cron: '* 1 * * *'}"
	for name, tt := range map[string]struct{ metadata, spec, zone string }{
		"a manifest":          {"", hours, "Asia/Tokyo"},
		"an existing machine": {"resourceVersion: '7'", hours, "UTC"},
		"its own zone":        {"", "schedule: {cron: '* 1 * * *', timezone: Europe/Zurich}", "Europe/Zurich"},
		"a reference":         {"", "schedule: {name: nights}", ""},
	} {
		manifest, notes := dryRun(t, twoHosts, "--ssh-secret=k", "--like="+file(t, "apiVersion: 5spot.finos.org/v1beta1\nkind: ScheduledMachine\n"+
			"metadata: {"+tt.metadata+"}\nspec: {infrastructureSpec: {kind: RemoteMachine}, "+tt.spec+"}\n"))
		require.Contains(t, manifest, "name: ws-2", notes)
		require.Equal(t, tt.zone != "", strings.Contains(manifest, "timezone: "+tt.zone), name)
		require.Equal(t, tt.zone == "Asia/Tokyo", strings.Contains(notes, "the template has no timezone"), name)
	}
}
