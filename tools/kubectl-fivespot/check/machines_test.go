package check

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestProgress_IsAnErrorOnlyIfAnAdministratorHasToAct(t *testing.T) {
	c := &Checker{Now: time.Date(2026, 4, 20, 20, 0, 0, 0, time.UTC)}
	notReady := func(reason string) string {
		return `conditions: [{type: Ready, status: 'False', reason: ` + reason + `, message: "failed calling\n\ewebhook"}]`
	}
	const closed = "phase: Inactive, conditions: [{type: Ready, status: 'True'}], nextActivation: "
	for status, want := range map[string]string{
		notReady("APIError"):     "error failed calling webhook kubectl",
		notReady("DiskPressure"): "error takes no pods: DiskPressure",
		notReady("WaitingForBootstrap") + ", lastScheduledTime: '2026-04-20T19:00:00Z'": "error takes no pods: WaitingForBootstrap",
		notReady("WaitingForBootstrap") + ", lastScheduledTime: '2026-04-20T19:59:00Z'": "warning not ready",
		notReady("Refused") + ", phase: Error":                                          "error phase Error: Refused",
		notReady("Pending"):                                                             "warning not ready",
		notReady("HostRefuses"):                                                         "warning not ready",
		notReady("NodeNotReady"):                                                        "warning not ready",
		notReady("NodeCordoned"):                                                        "warning not ready",
		closed + "'2026-04-20T19:00:00Z'":                                               "error its schedule has opened",
		closed + "'2026-04-20T19:59:00Z'":                                               "ok ready",
	} {
		sm := fromYAML[machine](t, "status: {"+status+"}")
		require.Contains(t, fmt.Sprint(c.progress(&sm)), want, status)
	}
}

func TestWaking_NamesTheFileThatEndedIt(t *testing.T) {
	sm := fromYAML[machine](t, "status: {conditions: [{type: WakeSuspended, status: 'True'}, {type: HostAway, status: 'True'}]}")
	require.Regexp(t, "warning Wake-on-LAN is suspended.*/etc/5spot/keep.*kubectl fivespot return", fmt.Sprint(waking(&sm)))
	require.Empty(t, (&Checker{}).host(t.Context(), &sm), "switching the host on is not the next step")
}

func TestAgent_IsAnErrorBetweenTwoMachines(t *testing.T) {
	for reason, want := range map[string]string{"BackingOff": "error being replaced", "Retrying": "ok none needed"} {
		sm := fromYAML[machine](t, "spec: {killIfCommands: [idea]}, status: {replacement: {reason: AgentNotArmed}, conditions: [{type: Replacement, reason: "+reason+"}]}")
		require.Contains(t, fmt.Sprint((&Checker{}).agent(&sm)), want)
	}
}

func TestHost_IsNotBlamedForAnInvalidTemplate(t *testing.T) {
	c := &Checker{Probe: func(context.Context, string) bool { return false }}
	for condition, warnings := range map[string]int{"'True', reason: Accepted": 1, "'False', reason: UnknownFields": 1, "'False', reason: Refused": 0} {
		sm := fromYAML[machine](t, "spec: {infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {address: ws-1.test}}}, "+
			"status: {conditions: [{type: TemplatesValid, status: "+condition+"}]}")
		require.Len(t, c.host(t.Context(), &sm), warnings, condition)
	}
}

func TestFleet_WarnsAboutALoginWithoutSudo(t *testing.T) {
	for login, warns := range map[string]bool{
		"address: a, user: ubuntu":                   true,
		"address: a, user: ubuntu, useSudo: false":   true,
		"address: a, user: ubuntu, provisionJob: {}": true,
		"address: a, user: ubuntu, useSudo: true":    false,
		"address: a, user: root":                     false,
		"address: a":                                 false,
		"pool: desks, user: ubuntu":                  false,
	} {
		sm := fromYAML[machine](t, "spec: {infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {"+login+"}}}")
		var report Report
		(&Checker{Client: fake.NewFakeClient(), machines: []machine{sm}}).fleet(t.Context(), &report)
		require.Equal(t, warns, slices.ContainsFunc(report.Findings, func(f Finding) bool {
			return f.Check == "hosts" && f.Level == Warning && strings.Contains(f.Next, "useSudo")
		}), login)
	}
}

func TestAgent_LeadsToTheSectionOnServers(t *testing.T) {
	require.Regexp(t, "warning .*docs/start/scheduledmachine.md#lend-a-server", fmt.Sprint((&Checker{}).agent(&machine{})))
}
