package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func requireFits(t *testing.T, out string, lines int) {
	t.Helper()
	require.LessOrEqual(t, strings.Count(out, "\n"), lines, out)
	require.NotRegexp(t, ".{81}", out)
}

func TestCommands_FitScreenWith200Machines(t *testing.T) {
	for _, prefix := range []string{"ws-", strings.Repeat("w", 60)} {
		var fleet []client.Object
		for i := range 200 {
			sm := machine(fmt.Sprint(prefix, i), reclaimed(noon, "process-match: java"))
			sm.Status.Conditions = []metav1.Condition{{Type: v1beta1.ConditionAgentReady, Reason: v1beta1.ReasonAlreadyRunning, Message: "java runs"}}
			if i >= 180 {
				sm.Status = v1beta1.ScheduledMachineStatus{Phase: v1beta1.PhaseError, Message: "no such zone"}
			}
			fleet = append(fleet, sm)
		}
		api := newAPI(fleet...)
		for command, want := range map[string]string{
			"status": "20 +no such zone", "preview": "180 +java runs", "return --all": "180 +returned", "timeline " + prefix + "1": "observed",
		} {
			out, err := runOn(t, 80, api, strings.Fields(command)...)
			require.NoError(t, err)
			require.Regexp(t, want, out)
			requireFits(t, out, 24)
		}
		wide, err := runOn(t, 80, api, "return", "--all", "-o=wide")
		require.NoError(t, err)
		require.Equal(t, 201, strings.Count(wide, "\n"))
		require.Len(t, decode[statusResult](t, api, "status").Errors, 20)
	}
}

func TestCommands_AcceptEmptyFleet(t *testing.T) {
	for _, command := range [][]string{{"status"}, {"preview"}, {"return", "--all"}} {
		out, err := run(t, newAPI(), command...)
		require.NoError(t, err)
		require.Contains(t, out, "There is no ScheduledMachine in namespace team-a.")
		require.NotNil(t, decode[any](t, newAPI(), command...))
	}
}

func TestCompletion_OffersRemainingNames(t *testing.T) {
	api := newAPI(machine("ws-1"), machine("ws-2"), machine("lab-1"))
	out, err := run(t, api, arguments([]string{"/bin/kubectl_complete-fivespot", "return", "ws-1", "w"})...)
	require.NoError(t, err)
	require.Equal(t, "ws-2\n:4\n", out)
}
