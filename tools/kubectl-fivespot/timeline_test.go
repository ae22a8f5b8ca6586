package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestTimeline_ShowsStepsSinceTheRequest(t *testing.T) {
	done := func(sm *v1beta1.ScheduledMachine) {
		sm.Status.Reclaim.NodeDeletedAt = &metav1.MicroTime{Time: noon.Add(50 * time.Millisecond)}
		sm.Status.Reclaim.MachineGoneAt = &metav1.MicroTime{Time: noon.Add(4 * time.Second)}
	}
	api := newAPI(machine("ws-1", reclaimed(noon, "process-match: java"), done), machine("ws-2", reclaimed(noon, "process-match: java")))
	out, err := run(t, api, "timeline", "ws-1")
	require.NoError(t, err)
	require.Contains(t, out, "Node ws-1 left on 2026-12-17 12:00 (process-match: java):\n  observed              10 ms  █\n  Node gone             50 ms  █\n")
	require.NotContains(t, out, "still")

	found := decode[timelineResult](t, api, "timeline", "ws-1")
	require.True(t, found.Complete)
	require.Len(t, found.Steps, 3)
	require.Equal(t, "Machine gone", found.Steps[2].Name)
	require.EqualValues(t, 4000, found.Steps[2].Milliseconds)

	out, err = run(t, api, "timeline", "sm/WS-2 ")
	require.NoError(t, err)
	require.Contains(t, out, "The Machine is still being deleted.")
}

func TestTimeline_ExplainsStepsWithoutATime(t *testing.T) {
	at := &metav1.MicroTime{Time: noon.Add(time.Second)}
	for _, tt := range []struct {
		node, machine *metav1.MicroTime
		explained     bool
	}{{at, at, false}, {nil, at, true}, {at, nil, true}} {
		out, err := run(t, newAPI(machine("ws-1", reclaimed(noon, "java"), func(sm *v1beta1.ScheduledMachine) {
			r := sm.Status.Reclaim
			r.NodeUID, r.NodeDeletedAt, r.MachineDeletedAt, r.MachineGoneAt = "n-1", tt.node, tt.machine, at
		})), "timeline", "ws-1")
		require.NoError(t, err)
		require.Equal(t, tt.explained, strings.Contains(out, "changed leader"), out)
	}
}

func TestLastRemoval_IsTheLaterOne(t *testing.T) {
	at := func(n float64) metav1.MicroTime { return metav1.NewMicroTime(hours(n)) }
	reclaim := &v1beta1.ReclaimStatus{Reason: "java", RequestedAt: at(0), ObservedAt: at(0)}
	for want, termination := range map[string]*v1beta1.Removal{
		"java": {ObservedAt: at(-1)}, "spec.killSwitch": {ObservedAt: at(1)},
	} {
		require.Equal(t, want, lastRemoval(&v1beta1.ScheduledMachineStatus{Reclaim: reclaim, Termination: termination}).reason)
	}
	require.Equal(t, "spec.killSwitch", lastRemoval(&v1beta1.ScheduledMachineStatus{Termination: &v1beta1.Removal{}}).reason)
	require.Equal(t, "java", lastRemoval(&v1beta1.ScheduledMachineStatus{Reclaim: reclaim}).reason)
}

func TestTimeline_IgnoresWrongClockOfWorkstation(t *testing.T) {
	for _, offset := range []float64{-6, -0.01, 6} {
		api := newAPI(machine("ws-1", reclaimed(noon, "java"), func(sm *v1beta1.ScheduledMachine) { sm.Status.Reclaim.RequestedAt.Time = hours(offset) }))
		out, err := run(t, api, "timeline", "ws-1")
		require.NoError(t, err)
		require.Regexp(t, `(?s)left on 2026-12-17 12:00.*observed +0 ms`, out)
		if offset < 0 {
			require.Contains(t, out, "clock is behind")
		}
	}
}
