package main

import (
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestStatus_ShowsPhasesAndRemovedMachines(t *testing.T) {
	released := func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Phase, sm.Status.Reclaim.ReleasedAt = v1beta1.PhaseInactive, &metav1.MicroTime{Time: noon}
	}
	api := newAPI(
		machine("new", func(sm *v1beta1.ScheduledMachine) { sm.Status.Phase = "" }),
		machine("ws-1"),
		machine("ws-2", reclaimed(hours(-2), "process-match: java")),
		machine("ws-3", reclaimed(hours(-3), "I need it"), func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.Hold }),
		machine("ws-4", reclaimed(hours(-30), "process-match: yesterday and back"), released),
		machine("ws-5", reclaimed(hours(-4), "process-match: idea"), released),
	)
	out, err := run(t, api, "status")
	require.NoError(t, err)
	require.Equal(t, `PHASE      MACHINES
Disabled   2
Inactive   3
Pending    1

NAMESPACE   NAME   LEFT               REASON                RETURNS
team-a      ws-5   2026-12-17 08:00   process-match: idea   2026-12-17 19:00
team-a      ws-3   2026-12-17 09:00   I need it             with kubectl fivespot return
team-a      ws-2   2026-12-17 10:00   process-match: java   2026-12-17 22:00
`, out)

	found := decode[statusResult](t, api, "status")
	require.Equal(t, map[v1beta1.Phase]int{"Pending": 1, "Inactive": 3, "Disabled": 2}, found.Phases)
	require.Equal(t, "ws-2", found.Left[2].Name)
	require.True(t, found.Left[2].ReturnsAt.Equal(hours(10)))
	require.Nil(t, found.Left[1].ReturnsAt)
}

func TestStatus_ListsMachinesThatNeedAPerson(t *testing.T) {
	has := func(kind, reason, message string) func(*v1beta1.ScheduledMachine) {
		return func(sm *v1beta1.ScheduledMachine) {
			sm.Status.Conditions = []metav1.Condition{{
				Type: kind, Status: metav1.ConditionTrue, Reason: reason, Message: message, LastTransitionTime: metav1.NewTime(hours(-1)),
			}}
		}
	}
	api := newAPI(
		machine("ws-1", has(v1beta1.ConditionReclaimWaiting, v1beta1.ReasonReclaimWaiting, "its owner still waits")),
		machine("ws-2", has(v1beta1.ConditionAwaitingProgress, v1beta1.ReasonInfrastructureStuck, "a finalizer stays")),
		machine("ws-3", has(v1beta1.ConditionShuttingDown, v1beta1.ReasonHostAway, "the host is off")),
	)
	require.Equal(t, []note{
		{Namespace: "team-a", Name: "ws-1", Message: "its owner still waits"}, {Namespace: "team-a", Name: "ws-2", Message: "a finalizer stays"},
	}, decode[statusResult](t, api, "status").Errors)
}

func TestStatus_CoversAllNamespaces(t *testing.T) {
	elsewhere := machine("ws-1")
	elsewhere.Namespace = "team-b"
	api := newAPI(machine("ws-1"), elsewhere)
	require.Equal(t, 1, decode[statusResult](t, api, "status").Phases["Inactive"])
	require.Equal(t, 2, decode[statusResult](t, api, "status", "-A").Phases["Inactive"])
	out, err := run(t, api, "status")
	require.NoError(t, err)
	require.Contains(t, out, "No machine was reclaimed today.")
}

func TestReturns_ExplainsWait(t *testing.T) {
	nights := v1beta1.Schedule{APIVersion: "spotschedules.5spot.finos.org/v1alpha1", Kind: "TimeBasedSpotSchedule", Name: "nights"}
	for want, change := range map[string]func(*v1beta1.ScheduledMachine){
		"is back":                                      func(sm *v1beta1.ScheduledMachine) { sm.Status.Phase = v1beta1.PhaseActive },
		"with kubectl fivespot return":                 func(sm *v1beta1.ScheduledMachine) { sm.Spec.AfterReclaim = v1beta1.DisableSchedule },
		"when spec.killSwitch is false":                func(sm *v1beta1.ScheduledMachine) { sm.Spec.KillSwitch = true },
		"when spec.schedule.enabled is true":           func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Enabled = new(false) },
		"when spec.schedule is corrected":              func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule.Timezone = "Mars" },
		"never: its schedule does not open again":      func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule = v1beta1.Schedule{} },
		"when spec.enabled is true":                    func(sm *v1beta1.ScheduledMachine) { sm.Spec.Enabled = new(false) },
		"from 2026-12-17 22:00, when nights is active": func(sm *v1beta1.ScheduledMachine) { sm.Spec.Schedule = nights },
		"2026-12-17 23:00": func(sm *v1beta1.ScheduledMachine) {
			sm.Spec.Schedule, sm.Status.NextActivation = nights, &metav1.Time{Time: hours(11)}
		},
		"now": func(sm *v1beta1.ScheduledMachine) {
			sm.Status.Reclaim.ReturnsAt.Time, sm.Spec.Schedule.HoursOfDay = hours(-1), []string{"0-23"}
		},
		"2026-12-18 19:00": func(sm *v1beta1.ScheduledMachine) { sm.Status.Reclaim.ReturnsAt.Time = hours(20) },
	} {
		_, got := returns(machine("ws-1", reclaimed(hours(-2), ""), change), noon)
		require.Equal(t, want, got)
	}
	_, leavingAgain := returns(machine("ws-1", reclaimed(hours(-2), ""), func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Reclaim.ReleasedAt = &metav1.MicroTime{Time: hours(-1)}
		sm.Status.Phase, sm.Status.NodeRef = v1beta1.PhaseShuttingDown, &v1beta1.NodeReference{Name: "ws-1"}
	}), noon)
	require.Equal(t, "is back", leavingAgain)
}

func TestPreview_ShowsMatchingMachines(t *testing.T) {
	agent := func(reason, message string) func(*v1beta1.ScheduledMachine) {
		return func(sm *v1beta1.ScheduledMachine) {
			sm.Status.Conditions = []metav1.Condition{{Type: v1beta1.ConditionAgentReady, Status: metav1.ConditionTrue, Reason: reason, Message: message}}
		}
	}
	api := newAPI(machine("ws-1", agent(v1beta1.ReasonArmed, "armed")), machine("ws-2", agent(v1beta1.ReasonAlreadyRunning, "java runs")), machine("ws-3"))
	out, err := run(t, api, "preview")
	require.NoError(t, err)
	require.Equal(t, "NAMESPACE   NAME   MESSAGE\nteam-a      ws-2   java runs\n", out)
	require.Equal(t, []note{{Namespace: "team-a", Name: "ws-2", Message: "java runs"}}, decode[[]note](t, api, "preview"))

	out, err = run(t, newAPI(machine("ws-1")), "preview")
	require.NoError(t, err)
	require.Equal(t, "No newly added entry of killIfCommands matches a running program.\n", out)
	require.Empty(t, decode[[]note](t, newAPI(machine("ws-1")), "preview"))
}
