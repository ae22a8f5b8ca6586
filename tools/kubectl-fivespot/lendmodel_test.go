package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestLend_WritesTheCurrentAPIVersions(t *testing.T) {
	for _, flags := range []string{"--programs=comm:idea --cluster-name=child --k0s-version=1.34.1 --ssh-secret=key", "--like=ws-1 --for=1h"} {
		sm := decode[v1beta1.ScheduledMachineList](t, withModel(t), strings.Fields("lend ws-2 --address=ws-2.test --dry-run "+flags)...).Items[0]
		require.Equal(t, "5spot.finos.org/v1beta1", sm.APIVersion, flags)
		require.Equal(t, "bootstrap.cluster.x-k8s.io/v1beta2", sm.Spec.BootstrapSpec.APIVersion, flags)
		require.Equal(t, "infrastructure.cluster.x-k8s.io/v1beta2", sm.Spec.InfrastructureSpec.APIVersion, flags)
	}
}

func TestLend_ForGivesANewMachineNoWeeklyHours(t *testing.T) {
	const fresh = " --programs=comm:idea --cluster-name=child --k0s-version=1.34.1 --ssh-secret=ws-1-ssh --timezone=UTC"
	for flags, want := range map[string]struct {
		windows int
		says    string
	}{
		"--for=1h" + fresh:     {0, "ws-2 is lent to child only this once, and has no weekly hours"},
		fresh:                  {2, "every night from 19:00 to 7:00"},
		"--for=1h --like=ws-1": {2, "joins now unless its owner uses it, open until"},
	} {
		api := withModel(t)
		out, err := run(t, api, strings.Fields("lend ws-2 --address=ws-2.test "+flags)...)
		require.NoError(t, err)
		require.Contains(t, out, want.says)
		schedule := stored(t, api, "ws-2").Spec.Schedule
		require.Equal(t, want.windows == 0, schedule.IsEmpty(), flags)
		require.Len(t, schedule.Windows, want.windows, flags)
		require.Equal(t, flags != fresh, schedule.OpenUntil != nil, flags)
	}
}

func TestLend_NeedsForToCopyAMachineWithoutHours(t *testing.T) {
	api := newAPI()
	lend := func(args string) error {
		_, err := run(t, api, strings.Fields("lend "+args)...)
		return err
	}
	require.NoError(t, lend("ws-1 --address=ws-1.test --programs=comm:idea --cluster-name=child --k0s-version=1.34.1 --for=1h --ssh-key="+keyFile(t)))
	for _, mode := range []string{"none", "client", "server"} {
		require.ErrorContains(t, lend("ws-2 --address=ws-2.test --like=ws-1 --dry-run="+mode), "ws-2 would never be lent; give --for")
	}
	require.Equal(t, 1, decode[statusResult](t, api, "status").Phases["Pending"])
	require.NoError(t, lend("ws-2 --address=ws-2.test --like=ws-1 --for=2h"))
	require.True(t, stored(t, api, "ws-2").Spec.Schedule.IsEmpty())
	require.NoError(t, lend("ws-2 --address=ws-2.test --like=ws-1"), "it exists")
}

func TestLend_CopiesNoHostKey(t *testing.T) {
	const annotation = "5spot.finos.org/host-key"
	api := withModel(t)
	model := stored(t, api, "ws-1")
	model.Annotations = map[string]string{annotation: "the key of ws-1"}
	require.NoError(t, api.Update(t.Context(), model))
	for _, template := range []string{"--like=ws-1", like(t, "\nmetadata:", "\nmetadata:\n  annotations: {"+annotation+": the key of ws-1}")} {
		out, err := run(t, api, "lend", "ws-2", "--address=ws-2.test", "--dry-run", "-o=yaml", template)
		require.NoError(t, err)
		require.Contains(t, out, "name: ws-2")
		require.NotContains(t, out, annotation)
	}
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
		_, err := run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "--for=1h", "--like", template)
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
	out, err := run(t, nil, "lend", "s1", "--address=s1.test", "--dry-run=client", "-o=yaml", "--for=1h", "--like", templateWith(t, "{name: key}", "memoryReserve: 0"))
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
	items := decode[v1beta1.ScheduledMachineList](t, nil, "lend", "server-2", "--address=server-2.test", "--dry-run=client",
		"--like=../../deploy/samples/scheduledmachine-server.yaml").Items
	require.Len(t, items, 1)
	require.Empty(t, items[0].Spec.KillIfCommands)
	require.Equal(t, v1beta1.HostPriorityNormal, items[0].Spec.HostPriority)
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
		require.Equal(t, tt.zone == "UTC", strings.Contains(notes, "runs in UTC"), name)
	}
}
