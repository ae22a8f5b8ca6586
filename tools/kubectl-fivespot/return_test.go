package main

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func stored(t *testing.T, api client.Client, name string) *v1beta1.ScheduledMachine {
	t.Helper()
	sm := &v1beta1.ScheduledMachine{}
	require.NoError(t, api.Get(t.Context(), client.ObjectKey{Namespace: "team-a", Name: name}, sm))
	return sm
}

func TestReturn_IgnoresAfterReclaim(t *testing.T) {
	for name, tt := range map[string]struct {
		change  func(*v1beta1.ScheduledMachine)
		enabled *bool
	}{
		"Return": {change: func(*v1beta1.ScheduledMachine) {}},
		"Hold":   {change: func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.Hold }},
		"DisableSchedule": {enabled: new(true), change: func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.AfterReclaim, sm.Spec.Schedule.Enabled = v1beta1.DisableSchedule, new(false)
			sm.Status.Reclaim.ScheduleDisabledAt = &metav1.MicroTime{Time: noon}
		}},
		"a schedule that a person disabled": {enabled: new(false), change: func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(false) }},
	} {
		t.Run(name, func(t *testing.T) {
			api := newAPI(machine("ws-1", reclaimed(hours(-1), "process-match: java"), tt.change))
			out, err := run(t, api, "return", "ws-1")
			require.NoError(t, err)
			require.Contains(t, out, "returned; joins ")
			sm := stored(t, api, "ws-1")
			require.Equal(t, "r-ws-1", sm.Annotations[v1beta1.ReleaseAnnotation])
			require.Equal(t, tt.enabled, sm.Spec.Schedule.Enabled)
		})
	}
}

func TestReturn_SaysWhatTheJoinWaitsFor(t *testing.T) {
	const noProgram = "as soon as no program of spec.killIfCommands runs"
	for name, tt := range map[string]struct {
		reason, hours string
		programs      []string
		whileLocked   bool
		want          string
	}{
		"a listed program":  {"process-match: java", "0-23", []string{"idea", "comm:java"}, false, noProgram + `, such as "java"`},
		"no longer listed":  {"process-match: java", "0-23", []string{"idea"}, false, noProgram},
		"lendWhileLocked":   {"I need it", "0-23", []string{"idea"}, true, noProgram + ", or the screen is locked"},
		"an opt-out":        {"keep: /etc/5spot/keep exists", "0-23", []string{"idea"}, false, "as soon as /etc/5spot/keep is deleted from the host"},
		"an empty list":     {"process-match: java", "0-23", nil, false, "now"},
		"a closed schedule": {"process-match: java", "19-6", []string{"java"}, false, "2026-12-17 19:00"},
	} {
		api := newAPI(machine("ws-1", reclaimed(noon, tt.reason), func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.Schedule.HoursOfDay, sm.Spec.KillIfCommands, sm.Spec.LendWhileLocked = []string{tt.hours}, tt.programs, tt.whileLocked
		}))
		require.Equal(t, "returned; joins "+tt.want, decode[[]result](t, api, "return", "ws-1")[0].Message, name)
	}
}

func TestReturn_SelectsMachines(t *testing.T) {
	for name, tt := range map[string]struct {
		args []string
		want []string
	}{
		"names":      {[]string{"ws-1", "ws-3"}, []string{"ws-1", "ws-3"}},
		"selector":   {[]string{"-l=floor=2"}, []string{"ws-2"}},
		"program":    {[]string{"--program=java"}, []string{"ws-1", "ws-2"}},
		"comm":       {[]string{"--program=comm:java"}, []string{"ws-1", "ws-2"}},
		"both":       {[]string{"--program=java", "-l=floor=1"}, []string{"ws-1"}},
		"all":        {[]string{"--all"}, []string{"ws-1", "ws-2", "ws-3"}},
		"everywhere": {[]string{"--all", "-A"}, []string{"ws-1", "ws-2", "ws-3"}},
	} {
		t.Run(name, func(t *testing.T) {
			api := newAPI(
				machine("ws-1", reclaimed(noon, "process-match: java")),
				machine("ws-2", reclaimed(noon, "process-match: java"), func(sm *v1beta1.ScheduledMachine) { sm.Labels["floor"] = "2" }),
				machine("ws-3", reclaimed(noon, "I need it")),
				machine("ws-4"),
			)
			var returned []string
			for _, r := range decode[[]result](t, api, append([]string{"return"}, tt.args...)...) {
				if r.Returned {
					returned = append(returned, r.Name)
					require.NotEmpty(t, stored(t, api, r.Name).Annotations[v1beta1.ReleaseAnnotation])
				}
			}
			require.Equal(t, tt.want, returned)
		})
	}
}

func TestReturn_ExplainsUnchangedMachines(t *testing.T) {
	active := machine("ws-2", func(sm *v1beta1.ScheduledMachine) { sm.Status.Phase, sm.Status.Message = v1beta1.PhaseActive, "" })
	out, err := run(t, newAPI(machine("ws-1"), active), "return", "ws-1", "ws-2")
	require.NoError(t, err)
	require.Contains(t, out, "ws-1   unchanged, because it is not on hold: Inactive, Out of schedule\n")
	require.Contains(t, out, "ws-2   unchanged, because it is not on hold: Active\n")
}

// changedBefore returns a client that changes the machine just before the first patch arrives, like
// a concurrent writer.
func changedBefore(t *testing.T, api client.WithWatch, change func(*v1beta1.ScheduledMachine)) client.Client {
	t.Helper()
	first := true
	return aroundPatches(api, func(patch func() error) error {
		if first {
			first = false
			sm := stored(t, api, "ws-1")
			change(sm)
			require.NoError(t, api.Status().Update(t.Context(), sm))
		}
		return patch()
	})
}

func TestReturn_KeepsNewerReclaim(t *testing.T) {
	api := newAPI(machine("ws-1", reclaimed(noon, "process-match: java")))
	racing := changedBefore(t, api, func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Reclaim.ID, sm.Status.Reclaim.Reason = "newer", "process-match: idea"
	})
	out, err := run(t, racing, "return", "ws-1")
	require.NoError(t, err)
	require.Contains(t, out, "not returned, because it was reclaimed again meanwhile: process-match: idea")
	require.Empty(t, stored(t, api, "ws-1").Annotations)
}

func TestReturn_RetriesAfterConflict(t *testing.T) {
	api := newAPI(machine("ws-1", reclaimed(noon, "process-match: java")))
	racing := changedBefore(t, api, func(sm *v1beta1.ScheduledMachine) { sm.Status.Message = "a new message" })
	out, err := run(t, racing, "return", "ws-1")
	require.NoError(t, err)
	require.Contains(t, out, "returned; joins 2026-12-17 19:00")
	require.Equal(t, "r-ws-1", stored(t, api, "ws-1").Annotations[v1beta1.ReleaseAnnotation])
}

func TestReturn_ContinuesAfterError(t *testing.T) {
	held := reclaimed(noon, "process-match: java")
	api := newAPI(machine("ws-1", held), machine("ws-2", held))
	refused := false
	refusing := aroundPatches(api, func(patch func() error) error {
		if !refused {
			refused = true
			return apierrors.NewForbidden(schema.GroupResource{Resource: "scheduledmachines"}, "ws-1", errors.New(`User "owner" cannot patch`))
		}
		return patch()
	})
	out, err := run(t, refusing, "return", "ws-1", "ws-9", "ws-2")
	require.ErrorContains(t, err, "there is no ScheduledMachine ws-9 in namespace team-a")
	require.ErrorContains(t, err, `cannot patch; you need the ClusterRole 5spot-scheduledmachine-edit in that namespace`)
	require.Contains(t, out, "ws-2   returned")
	require.NotContains(t, out, "ws-1")
}

func TestReturn_ResumesWakingOnlyByName(t *testing.T) {
	api := newAPI(machine("ws-1", func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Conditions = []metav1.Condition{{
			Type: v1beta1.ConditionWakeSuspended, Status: metav1.ConditionTrue, Message: "The host is not woken", LastTransitionTime: metav1.NewTime(noon),
		}}
	}))
	out, err := run(t, api, "status")
	require.NoError(t, err)
	require.Regexp(t, `NOT WOKEN\nteam-a +ws-1 +The host is not woken`, out)

	out, err = run(t, api, "return", "--all")
	require.NoError(t, err)
	require.Contains(t, out, "name the machine")
	require.Empty(t, stored(t, api, "ws-1").Annotations)

	out, err = run(t, api, "return", "ws-1")
	require.NoError(t, err)
	require.Contains(t, out, "returned; Wake-on-LAN re-enabled")
	require.Equal(t, noon.UTC().Format(time.RFC3339), stored(t, api, "ws-1").Annotations[v1beta1.ReleaseAnnotation])
}
