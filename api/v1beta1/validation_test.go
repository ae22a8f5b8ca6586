package v1beta1_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

const reference = "apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: nights"

// change is one field of basic.yaml, written over as YAML. An empty value removes the field.
type change struct{ field, value string }

func (c change) apply(t *testing.T, u *unstructured.Unstructured) {
	t.Helper()
	path := strings.Split(c.field, ".")
	if c.value == "" {
		unstructured.RemoveNestedField(u.Object, path...)
		return
	}
	var value any
	require.NoError(t, yaml.Unmarshal([]byte(c.value), &value))
	if n, ok := value.(float64); ok {
		value = int64(n)
	}
	require.NoError(t, unstructured.SetNestedField(u.Object, value, path...))
}

func (s server) dryRun(t *testing.T, changes ...change) error {
	t.Helper()
	u := fromFile(t, "basic.yaml")
	for _, c := range changes {
		c.apply(t, u)
	}
	return s.client.Create(t.Context(), u, client.DryRunAll)
}

func (s server) acceptsGoodValues(t *testing.T) {
	for _, c := range []change{
		{"spec.schedule", "{daysOfWeek: [mon], hoursOfDay: ['9']}"},
		{"spec.schedule", "{daysOfWeek: ['mon, wed', fri-mon], hoursOfDay: ['22-6,12', '0']}"},
		{"spec.schedule", "{daysOfWeek: [MON-Fri], hoursOfDay: ['09-17']}"},
		{"spec.schedule", "{cron: '*/15 8-18 1,15 jan-mar MON-FRI', timezone: Asia/Kathmandu}"},
		{"spec.schedule", "{cron: '* * * * *', daysOfWeek: [], hoursOfDay: []}"},
		{"spec.schedule", "{windows: [{daysOfWeek: [mon-fri], hoursOfDay: ['19-6']}, {daysOfWeek: [sat-sun], hoursOfDay: ['0-23']}]}"},
		{"spec.schedule", "{windows: " + list("{daysOfWeek: [MON], hoursOfDay: ['9', '12-13']}", 16) + ", daysOfWeek: [], hoursOfDay: []}"},
		{"spec.schedule", "{cron: '* * * * *', windows: []}"},
		{"spec.schedule", "{}"},
		{"spec.schedule", "{windows: [], daysOfWeek: [], openUntil: '2026-12-24T18:00:00Z'}"},
		{"spec.schedule.except", "['2026-12-24', '2026-12-24/2027-01-02', '2026-01-31', '2026-04-30', '2028-02-29', '2026-12-25/2026-12-25']"},
		{"spec.schedule.except", dates(100)},
		{"spec.gracefulShutdownTimeout", "0s"},
		{"spec.nodeDrainTimeout", "24h"},
		{"spec.nodeDrainTimeout", "86400s"},
		{"spec.priority", "255"},
		{"spec.schedule", "{" + reference + "}"},
		{"spec.schedule", "{" + reference + ", timezone: UTC, enabled: true, except: ['2026-12-24']}"}, // stored defaults
		{"spec.schedule.except", "['2026-12-24T00:00:00Z']"},
		{"spec.schedule.openUntil", "'2026-12-24T18:00:00+01:00'"},
		{"spec.killIfCommands", "['a', 'go', 'c++', '/x/', 'é']"},
		{"spec.killIfCommands", list("name", 100)},
		{"spec.killIfCommands", "['" + strings.Repeat("é", 256) + "']"},
		{"spec.machineTemplate", "{version: v1.37.2}"},
		{"spec.machineTemplate", "{labels: {node.cluster.x-k8s.io/team: a, x-k8s.io/b: c}}"},
		{"spec.nodeTaints", "[{key: my.kubernetes.io/x, effect: NoSchedule}]"},
		{"spec.lendWhileLocked", "true"},
		{"spec.wakeOnLAN", "{macAddress: '3c:52:82:0a:1b:2c', address: 192.0.2.255}"},
		{"spec.wakeOnLAN", "{macAddress: 3C-52-82-0A-1B-2C, address: 10.0.0.1, port: 7}"},
		{"spec.afterReclaim", "Hold"},
		{"spec.returnAfter", "0s"},
		{"spec.returnAfter", "168h"},
		{"spec.returnAfter", "7d"},
		{"spec.machineTemplate", "{labels: {a: '', Example.x: b_c.d, a.example.org/x-y: V1}, annotations: {a.example.org/x: 'any text, {\"even\": \"JSON\"}'}}"},
		{"spec.nodeTaints", "[{key: " + strings.Repeat("p", 253) + "/x, effect: NoSchedule}]"},
		{"metadata.name", strings.Repeat("w", 63)},
	} {
		t.Run(c.field+" "+shorten(c.value), func(t *testing.T) { require.NoError(t, s.dryRun(t, c)) })
	}
}

func (s server) refusesBadValues(t *testing.T) {
	const (
		days     = "daysOfWeek: must be days or ranges of days, for example mon-fri or sat,sun"
		hours    = "hoursOfDay: must be hours from 0 to 23 or ranges of hours, for example 9-17 or 22-6"
		cron     = "spec.schedule.cron: must have five fields (minute, hour, day of month, month and day of week), for example '* 9-17 * * 1-5'"
		noWindow = "spec.schedule: give daysOfWeek and hoursOfDay, for example daysOfWeek: [mon-fri], hoursOfDay: ['9-17'], or windows, or cron"
		twoForms = "spec.schedule: cron cannot be combined with daysOfWeek or hoursOfDay"
		windows  = "spec.schedule: windows cannot be combined with cron, daysOfWeek or hoursOfDay; move the days and hours into a window, for example windows: [{"
		date     = "spec.schedule.except: must be a valid date or date range, for example 2026-12-24 or 2026-12-24/2027-01-02"
		order    = "spec.schedule.except: a range must begin with the earlier date, for example 2026-12-24/2027-01-02"
		timeout  = "a timeout must be a whole number with unit s, m or h, at most 24h, for example 5m"
		group    = "for example infrastructure.cluster.x-k8s.io/v1beta2"
		reserved = "spec.nodeTaints.key: the prefixes 5spot.finos.org/, kubernetes.io/, node.kubernetes.io/ and node-role.kubernetes.io/ are reserved; use your own, for example workload"
		mac      = "spec.wakeOnLAN.macAddress: must be the address of one network card, as ip link shows it, for example 3c:52:82:0a:1b:2c"
		target   = "spec.wakeOnLAN.address: must be the IPv4 broadcast address of the host's subnet"
		taintKey = "spec.nodeTaints.key: must be an optional DNS prefix and '/', then at most 63 letters, digits, '-', '_' and '.', for example example.org/workload"
		argument = "spec.killIfCommands: an entry with '/' or a space is searched for in every process's arguments and needs at least 3 characters, for example /opt/idea/"
		oneLine  = "spec.killIfCommands: an entry must be one line without NUL, for example java"
		labels   = "use a key of your own, for example example.org/team, or node.cluster.x-k8s.io/team to have CAPI put it on the Node"
		syntax   = "a value must be at most 63 such characters, for example example.org/team: a"
		notes    = "spec.machineTemplate.annotations: keys of cluster.x-k8s.io and 5spot.finos.org/scheduled-machine-uid are set by CAPI and the controller; use a key of your own, for example example.org/team"
	)
	for _, tt := range []struct {
		change
		at, says string
	}{
		{change{"metadata.name", strings.Repeat("w", 64)}, "", "metadata.name: must be at most 63 characters, because the Machine and its Node carry the same name, for example ws-1"},
		{change{"spec", ""}, "spec", "Required value"},
		{change{"spec.schedule", ""}, "spec.schedule", "Required value"},
		{change{"spec.clusterName", ""}, "spec.clusterName", "Required value"},
		{change{"spec.bootstrapSpec", ""}, "spec.bootstrapSpec", "Required value"},
		{change{"spec.bootstrapSpec.kind", ""}, "spec.bootstrapSpec.kind", "Required value"},
		{change{"spec.infrastructureSpec", ""}, "spec.infrastructureSpec", "Required value"},
		{change{"spec.schedule.timezone", "''"}, "spec.schedule.timezone", "at least 1 chars long"},
		{change{"spec.schedule.timezone", strings.Repeat("z", 65)}, "spec.schedule.timezone", "64"},
		{change{"spec.schedule.enabled", "'yes'"}, "spec.schedule.enabled", "must be of type boolean"},
		{change{"spec.machineTemplate.labels", "{'a b': c}"}, "spec.machineTemplate.labels", syntax},
		{change{"spec.machineTemplate.labels", "{a..b/c: d}"}, "spec.machineTemplate.labels", syntax},
		{change{"spec.machineTemplate.labels", "{a: " + strings.Repeat("v", 64) + "}"}, "spec.machineTemplate.labels", syntax},
		{change{"spec.machineTemplate.annotations", "{'a b': c}"}, "spec.machineTemplate.annotations", "for example example.org/team"},
		{change{"spec.nodeTaints", "[{key: a..b/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", taintKey},
		{change{"spec.nodeTaints", "[{key: " + strings.Repeat("p", 254) + "/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", taintKey},
		{change{"spec.nodeTaints", "[{key: x" + strings.Repeat("n", 63) + ", effect: NoSchedule}]"}, "spec.nodeTaints[0].key", taintKey},
		{change{"spec.nodeTaints", "[{key: x}]"}, "spec.nodeTaints[0].effect", "Required value"},
		{change{"spec.nodeTaints", "[{effect: NoSchedule}]"}, "spec.nodeTaints[0].key", "Required value"},
		{change{"spec.nodeTaints", list("{key: x, effect: NoSchedule}", 51)}, "spec.nodeTaints", "at most 50 items"},
		{change{"spec.wakeOnLAN", "{macAddress: '3c:52:82:0a:1b', address: 192.0.2.255}"}, "spec.wakeOnLAN.macAddress", mac},
		{change{"spec.wakeOnLAN", "{macAddress: 'ff:ff:ff:ff:ff:ff', address: 192.0.2.255}"}, "spec.wakeOnLAN.macAddress", mac},
		{change{"spec.wakeOnLAN", "{macAddress: '00:00:00:00:00:00', address: 192.0.2.255}"}, "spec.wakeOnLAN.macAddress", mac},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: example.org}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 169.254.1.255}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 224.0.0.1}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 255.255.255.255}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 0.0.0.0}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 192.0.2.256}"}, "spec.wakeOnLAN.address", target},
		{change{"spec.wakeOnLAN", "{macAddress: 3c-52-82-0a-1b-2c, address: 192.0.2.255, port: 53}"}, "spec.wakeOnLAN.port", "Unsupported value"},
		{change{"spec.clusterName", "''"}, "spec.clusterName", "at least 1 chars long"},
		{change{"spec.clusterName", "-a"}, "spec.clusterName", "starting with a letter or digit, for example team-a"},
		{change{"spec.clusterName", strings.Repeat("c", 64)}, "spec.clusterName", "63"},
		{change{"spec.schedule.daysOfWeek", "[monday]"}, "spec.schedule.daysOfWeek[0]", days},
		{change{"spec.schedule.daysOfWeek", "[mon, 'tue-']"}, "spec.schedule.daysOfWeek[1]", days},
		{change{"spec.schedule.daysOfWeek", "['']"}, "spec.schedule.daysOfWeek[0]", days},
		{change{"spec.schedule.hoursOfDay", "['24']"}, "spec.schedule.hoursOfDay[0]", hours},
		{change{"spec.schedule.hoursOfDay", "['9am']"}, "spec.schedule.hoursOfDay[0]", hours},
		{change{"spec.schedule.hoursOfDay", "['9-17-20']"}, "spec.schedule.hoursOfDay[0]", hours},
		{change{"spec.schedule.hoursOfDay", ""}, "spec.schedule", noWindow},
		{change{"spec.schedule.daysOfWeek", "[]"}, "spec.schedule", noWindow},
		{change{"spec.schedule.cron", "'* * * * *'"}, "spec.schedule", twoForms},
		{change{"spec.schedule", "{cron: '0 9 * * * *'}"}, "spec.schedule.cron", cron},
		{change{"spec.schedule", "{cron: '@daily'}"}, "spec.schedule.cron", cron},
		{change{"spec.schedule", "{cron: 'TZ=UTC * * * * *'}"}, "spec.schedule.cron", cron},
		{change{"spec.schedule", "{cron: ''}"}, "spec.schedule.cron", cron},
		{change{"spec.schedule.windows", "[{daysOfWeek: [sat], hoursOfDay: ['0-23']}]"}, "spec.schedule", windows},
		{change{"spec.schedule", "{cron: '* * * * *', windows: [{daysOfWeek: [sat], hoursOfDay: ['0-23']}]}"}, "spec.schedule", windows},
		{change{"spec.schedule", "{windows: [], hoursOfDay: ['9']}"}, "spec.schedule", noWindow},
		{change{"spec.schedule", "{windows: [{daysOfWeek: [sat]}]}"}, "spec.schedule.windows[0].hoursOfDay", "Required value"},
		{change{"spec.schedule", "{windows: [{daysOfWeek: [], hoursOfDay: ['9']}]}"}, "spec.schedule.windows[0].daysOfWeek", "at least 1 items"},
		{change{"spec.schedule", "{windows: [{daysOfWeek: [sat], hoursOfDay: ['9']}, {daysOfWeek: [saturday], hoursOfDay: ['9']}]}"}, "spec.schedule.windows[1].daysOfWeek[0]", days},
		{change{"spec.schedule", "{windows: [{daysOfWeek: [sat], hoursOfDay: ['24']}]}"}, "spec.schedule.windows[0].hoursOfDay[0]", hours},
		{change{"spec.schedule", "{windows: " + list("{daysOfWeek: [sat], hoursOfDay: ['9']}", 17) + "}"}, "spec.schedule.windows", "at most 16 items"},
		{change{"spec.schedule.except", "['2026-12-24', '2026-02-30']"}, "spec.schedule.except[1]", date},
		{change{"spec.schedule.except", "['2026-02-29']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2026-04-31']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2026-12-00']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2026-13-01']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2026-12-24/2026-12-32']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['24.12.2026']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2026-12-24/']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.except", "['2027-01-02/2026-12-24']"}, "spec.schedule.except[0]", order},
		{change{"spec.schedule.except", "['2026-12-24', '2026-12-24']"}, "spec.schedule.except[1]", "Duplicate value"},
		{change{"spec.schedule.except", dates(101)}, "spec.schedule.except", "at most 100 items"},
		{change{"spec.bootstrapSpec.apiVersion", "v1"}, "spec.bootstrapSpec.apiVersion", group},
		{change{"spec.bootstrapSpec.apiVersion", "rbac.authorization.k8s.io/v1"}, "spec.bootstrapSpec.apiVersion", group},
		{change{"spec.infrastructureSpec.apiVersion", "infrastructure.cluster.x-k8s.io.example.org/v1"}, "spec.infrastructureSpec.apiVersion", group},
		{change{"spec.infrastructureSpec.kind", "remotemachine"}, "spec.infrastructureSpec.kind", "kind: must be CamelCase, for example K0sWorkerConfig"},
		{change{"spec.infrastructureSpec.spec", "text"}, "spec.infrastructureSpec.spec", "must be of type object"},
		{change{"spec.machineTemplate.labels", "{5spot.finos.org/scheduled-machine: other}"}, "spec.machineTemplate.labels", labels},
		{change{"spec.machineTemplate.labels", "{cluster.x-k8s.io/cluster-name: other}"}, "spec.machineTemplate.labels", labels},
		{change{"spec.machineTemplate.labels", "{topology.cluster.x-k8s.io/owned: ''}"}, "spec.machineTemplate.labels", labels},
		{change{"spec.machineTemplate.annotations", "{5spot.finos.org/scheduled-machine-uid: x}"}, "spec.machineTemplate.annotations", notes},
		{change{"spec.machineTemplate.annotations", "{machine.cluster.x-k8s.io/exclude-node-draining: ''}"}, "spec.machineTemplate.annotations", notes},
		{change{"spec.machineTemplate.annotations", "{pre-drain.delete.hook.machine.cluster.x-k8s.io/x: ''}"}, "spec.machineTemplate.annotations", notes},
		{change{"spec.machineTemplate.annotations", "{pre-terminate.delete.hook.machine.cluster.x-k8s.io: ''}"}, "spec.machineTemplate.annotations", notes},
		{change{"spec.machineTemplate.annotations", "{cluster.x-k8s.io/paused: ''}"}, "spec.machineTemplate.annotations", notes},
		{change{"spec.machineTemplate.version", "''"}, "spec.machineTemplate.version", "at least 1 chars long"},
		{change{"spec.priority", "-1"}, "spec.priority", "greater than or equal to 0"},
		{change{"spec.priority", "256"}, "spec.priority", "less than or equal to 255"},
		{change{"spec.schedule", "{name: nights}"}, "spec.schedule", "a reference needs apiVersion, kind and name"},
		{change{"spec.schedule", "{" + reference + ", cron: '* * * * *'}"}, "spec.schedule", "keep one form"},
		{change{"spec.schedule", "{" + reference + ", timezone: Asia/Tokyo}"}, "spec.schedule", "cannot be set with a schedule reference"},
		{change{"spec.schedule", "{apiVersion: v1, kind: Secret, name: a}"}, "spec.schedule.apiVersion", "the group must be"},
		{change{"spec.schedule.except", "['2026-12-24T12:00:00Z']"}, "spec.schedule.except[0]", date},
		{change{"spec.schedule.openUntil", "'2026-12-24t18:00:00z'"}, "spec.schedule.openUntil", "should match"}, // Go cannot decode it
		{change{"spec.schedule.openUntil", "'2026-02-30T18:00:00Z'"}, "spec.schedule.openUntil", "date-time"},
		{change{"spec.kubeconfigSecretRef", "{name: team-b/admin}"}, "spec.kubeconfigSecretRef.name", "in the same namespace"},
		{change{"spec.bootstrapSpec.metadata", "{labels: {cluster.x-k8s.io/cluster-name: b}}"}, "spec.bootstrapSpec.metadata.labels", "reserved"},
		{change{"spec.bootstrapSpec.metadata", "{annotations: {5spot.finos.org/adopted: b}}"}, "spec.bootstrapSpec.metadata.annotations", "reserved"},
		{change{"spec.gracefulShutdownTimeout", "'5'"}, "spec.gracefulShutdownTimeout", timeout},
		{change{"spec.gracefulShutdownTimeout", "1h30m"}, "spec.gracefulShutdownTimeout", timeout},
		{change{"spec.nodeDrainTimeout", "25h"}, "spec.nodeDrainTimeout", timeout},
		{change{"spec.nodeDrainTimeout", "99999h"}, "spec.nodeDrainTimeout", timeout},
		{change{"spec.nodeDrainTimeout", "''"}, "spec.nodeDrainTimeout", timeout},
		{change{"spec.nodeTaints", "[{key: kubernetes.io/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", reserved},
		{change{"spec.nodeTaints", "[{key: node.kubernetes.io/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", reserved},
		{change{"spec.nodeTaints", "[{key: node-role.kubernetes.io/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", reserved},
		{change{"spec.nodeTaints", "[{key: 5spot.finos.org/x, effect: NoSchedule}]"}, "spec.nodeTaints[0].key", reserved},
		{change{"spec.nodeTaints", "[{key: 'a b', effect: NoSchedule}]"}, "spec.nodeTaints[0].key", taintKey},
		{change{"spec.nodeTaints", "[{key: '/x', effect: NoSchedule}]"}, "spec.nodeTaints[0].key", taintKey},
		{change{"spec.nodeTaints", "[{key: x, value: 'a b', effect: NoSchedule}]"}, "spec.nodeTaints[0].value", "beginning and ending with a letter or digit, for example batch"},
		{change{"spec.nodeTaints", "[{key: x, effect: Never}]"}, "spec.nodeTaints[0].effect", `supported values: "NoSchedule", "PreferNoSchedule", "NoExecute"`},
		{change{"spec.nodeTaints", "[{key: x, effect: NoSchedule}, {key: x, value: y, effect: NoSchedule}]"}, "spec.nodeTaints[1]", "Duplicate value"},
		{change{"spec.killIfCommands", "['']"}, "spec.killIfCommands[0]", "at least 1 chars long"},
		{change{"spec.killIfCommands", "['" + strings.Repeat("é", 257) + "']"}, "spec.killIfCommands[0]", "256"},
		{change{"spec.killIfCommands", list("name", 101)}, "spec.killIfCommands", "at most 100 items"},
		{change{"spec.killIfCommands", `["a\nb"]`}, "spec.killIfCommands[0]", oneLine},
		{change{"spec.killIfCommands", `["a\0b"]`}, "spec.killIfCommands[0]", oneLine},
		{change{"spec.killIfCommands", "[java, /]"}, "spec.killIfCommands[1]", argument},
		{change{"spec.killIfCommands", "['- ']"}, "spec.killIfCommands[0]", argument},
		{change{"spec.killIfCommands", "['   ']"}, "spec.killIfCommands[0]", argument},
		{change{"spec.afterReclaim", "Never"}, "spec.afterReclaim", `supported values: "Return", "Hold", "DisableSchedule"`},
		{change{"spec.returnAfter", "8d"}, "spec.returnAfter", "at most 7d"},
		{change{"spec.returnAfter", "169h"}, "spec.returnAfter", "at most 7d"},
		{change{"spec.returnAfter", "1w"}, "spec.returnAfter", "a whole number with unit s, m, h or d"},
	} {
		t.Run(tt.field+" "+shorten(tt.value), func(t *testing.T) {
			err := s.dryRun(t, tt.change)
			require.ErrorContains(t, err, tt.says)
			require.ErrorContains(t, err, tt.at+": ")
		})
	}
	require.ErrorContains(t, s.dryRun(t, change{"spec.afterReclaim", "Hold"}, change{"spec.returnAfter", "1h"}), "spec.returnAfter: requires afterReclaim: Return; set spec.afterReclaim to Return")
}

func (s server) refusesAnotherCluster(t *testing.T) {
	sm := &v1beta1.ScheduledMachine{}
	u := fromFile(t, "basic.yaml")
	u.SetName("moved")
	require.NoError(t, runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, sm))
	s.create(t, sm)
	sm.Spec.ClusterName = "team-z"
	require.ErrorContains(t, s.client.Update(t.Context(), sm),
		"spec.clusterName: cannot be changed, because the machine would be left behind in the old cluster; create another ScheduledMachine")
}

// list is a YAML list of n copies of an entry.
func list(entry string, n int) string {
	return "[" + strings.TrimSuffix(strings.Repeat(entry+", ", n), ", ") + "]"
}

// dates is a YAML list of n ranges of two days.
func dates(n int) string {
	entries := make([]string, n)
	for i := range entries {
		first := time.Date(2026, 1, 1+3*i, 0, 0, 0, 0, time.UTC)
		entries[i] = "'" + first.Format(time.DateOnly) + "/" + first.AddDate(0, 0, 1).Format(time.DateOnly) + "'"
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

func shorten(s string) string { return s[:min(len(s), 60)] }
