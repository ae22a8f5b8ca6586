package integration

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// The methods of this file are parts of TestAdmission_InManagementCluster.

const needsZone = "spec.schedule.timezone is required"

func withoutZone(name string) *v1beta1.ScheduledMachine {
	sm := withCron(name)
	sm.Spec.Schedule.Timezone = ""
	return sm
}

func (m users) testNewZones(t *testing.T) {
	eventually(t, func(c *assert.CollectT) {
		require.ErrorContains(c, m.platform.Create(t.Context(), withoutZone("new"), client.DryRunAll), needsZone)
	})
	days, hours := []string{"mon"}, []string{"19-6"}
	for name, tt := range map[string]struct {
		schedule v1beta1.Schedule
		programs []string
		priority v1beta1.HostPriority
		accepted bool
	}{
		"days and hours":                {schedule: v1beta1.Schedule{DaysOfWeek: days, HoursOfDay: hours}},
		"windows":                       {schedule: v1beta1.Schedule{Windows: []v1beta1.Window{{DaysOfWeek: days, HoursOfDay: hours}}}},
		"no hours":                      {},
		"programs with normal priority": {v1beta1.Schedule{Cron: "* 1 * * *"}, []string{"idea"}, v1beta1.HostPriorityNormal, false},
		"idle priority":                 {v1beta1.Schedule{Cron: "* 1 * * *"}, nil, v1beta1.HostPriorityIdle, false},
		"a server":                      {v1beta1.Schedule{Cron: "* 1 * * *"}, nil, v1beta1.HostPriorityNormal, true},
		"a reference":                   {schedule: v1beta1.Schedule{APIVersion: "spotschedules.5spot.finos.org/v1", Kind: "Freeze", Name: "a"}, accepted: true},
	} {
		sm := withoutZone("new")
		sm.Spec.Schedule, sm.Spec.KillIfCommands, sm.Spec.HostPriority = tt.schedule, tt.programs, tt.priority
		if err := shared.Admin.Create(t.Context(), sm, client.DryRunAll); tt.accepted {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, needsZone, name)
		}
	}

	samples, err := filepath.Glob("../../deploy/samples/scheduledmachine*.yaml")
	require.NoError(t, err)
	for _, page := range []string{"README.md", "docs/start/scheduledmachine.md"} {
		_, block, _ := strings.Cut(string(readFile(t, "../..", page)), "```yaml\n")
		block, _, _ = strings.Cut(block, "```")
		samples = append(samples, filepath.Join(t.TempDir(), "manifest.yaml"))
		require.NoError(t, os.WriteFile(samples[len(samples)-1], []byte(block), 0o600))
	}
	for _, sample := range samples {
		file, err := filepath.Abs(sample)
		require.NoError(t, err)
		_, err = shared.Management.RunKubectl(t.Context(), "create", "--dry-run=server", "-f", file)
		require.NoError(t, err, sample)
	}
}

func (m users) testStoredZones(t *testing.T) {
	patch := func(as client.Client, sm *v1beta1.ScheduledMachine, spec string) error {
		return as.Patch(t.Context(), sm, mergePatch("spec: {"+spec+"}"))
	}
	t.Log("an owner replaces a machine that has the earlier default with its manifest")
	sm := withCron("earlier")
	require.NoError(t, m.platform.Create(t.Context(), sm))
	sm.Spec.Schedule.Timezone, sm.Spec.Enabled = "", new(false)
	require.NoError(t, m.owner.Update(t.Context(), sm))
	require.Empty(t, sm.Spec.Schedule.Timezone)
	require.NoError(t, patch(m.owner, sm, "killSwitch: true"))
	require.NoError(t, patch(m.platform, sm, "schedule: {cron: '* 2 * * *'}"))
	requireDenied(t, patch(m.owner, sm, "schedule: {timezone: Europe/Zurich}"), mayNotCreate)
	require.NoError(t, patch(m.owner, sm, "schedule: {timezone: UTC}"))

	t.Log("another zone can only be removed together with the hours")
	require.NoError(t, patch(m.platform, sm, "schedule: {timezone: Europe/Zurich}"))
	require.ErrorContains(t, patch(m.platform, sm, "schedule: {timezone: null}"), "would move the hours from Europe/Zurich to UTC")
	require.NoError(t, patch(shared.Admin, sm,
		"schedule: {timezone: null, cron: null, apiVersion: spotschedules.5spot.finos.org/v1alpha1, kind: TimeBasedSpotSchedule, name: a}"))
	require.ErrorContains(t, patch(shared.Admin, sm, "schedule: {cron: '* 2 * * *', apiVersion: null, kind: null, name: null}"), needsZone)

	t.Log("a restored machine needs no zone")
	restored := withoutZone("restored")
	restored.Finalizers = []string{v1beta1.Finalizer}
	require.NoError(t, m.platform.Create(t.Context(), restored))
	require.NoError(t, m.owner.Delete(t.Context(), restored))
	require.NoError(t, m.controller.Patch(t.Context(), restored, mergePatch("metadata: {finalizers: null}")))
}
