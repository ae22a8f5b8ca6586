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
	waitsSince := func(at string) string {
		return `conditions: [{type: Ready, status: 'False', reason: WaitingForBootstrap},
			{type: AwaitingProgress, status: 'True', reason: WaitingForBootstrap, lastTransitionTime: '2026-04-20T` + at + `:00Z'}]`
	}
	const closed = "phase: Inactive, conditions: [{type: Ready, status: 'True'}], nextActivation: "
	for status, want := range map[string]string{
		notReady("APIError"):                   "error failed calling webhook kubectl",
		notReady("DiskPressure"):               "error takes no pods: DiskPressure",
		waitsSince("19:00"):                    "error takes no pods: WaitingForBootstrap",
		waitsSince("19:59"):                    "warning not ready",
		notReady("Refused") + ", phase: Error": "error phase Error: Refused",
		notReady("Pending"):                    "warning not ready",
		notReady("HostRefuses"):                "warning not ready",
		notReady("NodeNotReady"):               "warning not ready",
		notReady("NodeCordoned"):               "warning not ready",
		closed + "'2026-04-20T19:00:00Z'":      "error its schedule has opened",
		closed + "'2026-04-20T19:59:00Z'":      "ok ready",
	} {
		sm := fromYAML[machine](t, "status: {"+status+"}")
		require.Contains(t, fmt.Sprint(c.progress(&sm)), want, status)
	}
}

func TestWaking_NamesTheFileThatEndedIt(t *testing.T) {
	sm := fromYAML[machine](t, "status: {conditions: [{type: WakeSuspended, status: 'True'}, {type: HostAway, status: 'True'}]}")
	require.Regexp(t, "warning .*/etc/5spot/keep.*kubectl fivespot return", fmt.Sprint(waking(&sm)))
	require.Empty(t, (&Checker{}).host(t.Context(), &sm), "switching the host on is not the next step")
}

func TestWaking_DoesNotBlameTheFileForAnUnknownCause(t *testing.T) {
	for _, status := range []string{
		"wake: {suspendedBy: UnknownCause}, conditions: [{type: WakeSuspended, status: 'True'}]",
		"conditions: [{type: WakeSuspended, status: 'True', message: its join has failed for an unknown cause}]",
	} {
		sm := fromYAML[machine](t, "status: {"+status+"}")
		require.Regexp(t, "warning.*#wakesuspended", fmt.Sprint(waking(&sm)))
		require.NotContains(t, fmt.Sprint(waking(&sm)), "/etc/5spot/keep")
	}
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
		sm := fromYAML[machine](t, "spec: {"+remoteMachine("address: ws-1.test")+"}, status: {conditions: [{type: TemplatesValid, status: "+condition+"}]}")
		require.Len(t, c.host(t.Context(), &sm), warnings, condition)
	}
}

func TestHost_IsProbedWithItsFinalDot(t *testing.T) {
	c := &Checker{Probe: func(_ context.Context, address string) bool { return address == "ws-1.test.:22" }}
	for _, address := range []string{"WS-1.test.", "ws-1.test"} {
		c.machines = append(c.machines, fromYAML[machine](t, "spec: {"+remoteMachine("address: "+address)+"}"))
	}
	require.Equal(t, ok("SSH answers"), c.host(t.Context(), &c.machines[0]))
	require.Equal(t, Warning, c.addresses()[0].Level, "both spellings name one host")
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
		require.Equal(t, warns, fleetWarns(t, remoteMachine(login), "hosts", "useSudo"), login)
	}
}

func TestFleet_WarnsAboutAHostThatDoesNotAnswer(t *testing.T) {
	for address, warns := range map[string]bool{"off.test": true, "on.test": false} {
		require.Equal(t, warns, fleetWarns(t, remoteMachine("address: "+address), "hosts", "switch the host on"), address)
	}
}

func TestFleet_WarnsAboutARenamedNode(t *testing.T) {
	const override = "args: ['--kubelet-extra-args=--hostname-override"
	for spec, warns := range map[string]bool{
		override + "=server-1.example.org']":                          true,
		override + "=server-1.example.org'], useSystemHostname: true": false,
		override + "=$(hostname -f)']":                                true,
		override + "=']":                                              true,
		override + "=server-1']":                                      false,
		override + "=Server-1 --v=2']":                                false,
		override + "=server-1 --hostname-override=other']":            true,
		`args: ['--kubelet-extra-args="--hostname-override=other"']`:  true,
		"args: [--kubelet-extra-args, --hostname-override=other]":     true,
		"args: [--kubelet-extra-args=--v=2]":                          false,
		"":                                                            false,
	} {
		bootstrap := "bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {" + spec + "}}"
		require.Equal(t, warns, fleetWarns(t, bootstrap, "templates", "useSystemHostname"), spec)
	}
}

func TestTemplates_WarningAboutARenamedNodeHidesNoError(t *testing.T) {
	sm := fromYAML[machine](t, `metadata: {name: server-1}, spec: {bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2,
		kind: K0sWorkerConfig, spec: {args: ['--kubelet-extra-args=--hostname-override=other']}}}`)
	found := fmt.Sprint((&Checker{Client: fake.NewFakeClient()}).templates(&sm))
	require.Regexp(t, "error .*K0sWorkerConfig .* is not served.* warning .*--hostname-override", found)
}

func remoteMachine(spec string) string {
	return "infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {" + spec + "}}"
}

// fleetWarns reports whether a check warns about the machine server-1, with a next step that contains
// advice. Only the host on.test answers.
func fleetWarns(t *testing.T, spec, check, advice string) bool {
	t.Helper()
	c := &Checker{
		Client:   fake.NewFakeClient(),
		Probe:    func(_ context.Context, address string) bool { return address == "on.test:22" },
		machines: []machine{fromYAML[machine](t, "metadata: {name: server-1}, spec: {"+spec+"}")},
	}
	var report Report
	c.fleet(t.Context(), &report)
	return slices.ContainsFunc(report.Findings, func(f Finding) bool {
		return f.Check == check && f.Level == Warning && strings.Contains(f.Next, advice)
	})
}

func TestAgent_LeadsToTheSectionOnServers(t *testing.T) {
	require.Regexp(t, "warning .*docs/start/scheduledmachine.md#lend-a-server", fmt.Sprint((&Checker{}).agent(&machine{})))
}
