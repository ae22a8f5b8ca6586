// Package agent tests the agent, its unit and its installer as processes, with an API server, a
// kubelet's credential, systemd and the kernel's process events.
package agent

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/agent/proctest"
	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/slow"
	"5spot.finos.org/node-reclaim/test/framework/workstation"
)

const (
	waitTimeout = 5 * time.Minute
	poll        = 250 * time.Millisecond
	// unread is the reason that the agent adds to its mode while any process of this machine is slow
	// to read. The tests do not control those processes.
	unread = "the arguments of some processes cannot be read"
	// connector is a regular expression for the mode proc-connector, with or without that reason.
	connector = `proc-connector( \(` + unread + `\))?`
)

// owner returns the name of a program that only this test runs.
func owner(n int) string { return fmt.Sprintf("own%d-%d", n, os.Getpid()) }

// lent is a workstation in a cluster, with a running agent.
type lent struct {
	*workstation.Workstation
	t     *testing.T
	cp    *controlplane.ControlPlane
	agent *workstation.Agent
	// binary is the path of the agent's executable.
	binary string
}

func TestAgent(t *testing.T) {
	slow.Test(t, "runs the agent under systemd")
	proctest.NeedProcessEvents(t)
	cp := controlplane.ForTest(t, controlplane.Options{})
	binary, err := workstation.BuildAgent(t.Context(), t.TempDir())
	require.NoError(t, err)
	t.Run("installer", func(t *testing.T) { t.Parallel(); testInstaller(t, cp, binary) })
	t.Run("unit", func(t *testing.T) { t.Parallel(); testUnit(t, cp, binary) })
	t.Run("Case 37: a request is stored after a restart of the API server", func(t *testing.T) { // before the parallel tests
		l := &lent{t: t, cp: cp, binary: binary}
		l.join("ws-37", owner(37))
		l.await("armed")
		require.NoError(t, cp.StopAPIServer())
		proctest.Sleeper(t, owner(37))
		l.awaitLog("state=requesting")
		seen := time.Now()
		require.NoError(t, cp.StartAPIServer())
		request, _ := reclaim.RequestFrom(l.await("requested").Annotations, time.Now())
		require.False(t, request.At.After(seen), "the request has the time of the first match")
	})
	for i, part := range []struct {
		name  string
		flags []string
		run   func(*lent, string)
	}{
		{"each start of a listed program causes a request", nil, leavesAgainAndAgain},
		{"a sweep finds a running program", []string{"--poll"}, findsWhatRuns},
		{"a new entry does not match running programs, also after a restart", nil, reportsWhatRuns},
		{"without a Node the agent waits", nil, waitsForItsNode},
		{"the command reclaim stores a request", nil, asksByHand},
		{"Case 46: a request is stored although a webhook delays it by 5 s", nil, waitsForAWebhook},
	} {
		t.Run(part.name, func(t *testing.T) {
			t.Parallel()
			l := &lent{t: t, cp: cp, binary: binary}
			l.join(fmt.Sprintf("ws-%d", i), owner(i), part.flags...)
			part.run(l, owner(i))
		})
	}
}

func (l *lent) join(name, command string, flags ...string) {
	l.t.Helper()
	var err error
	l.Workstation, err = workstation.New(l.cp, name, l.t.TempDir())
	require.NoError(l.t, err)
	require.NoError(l.t, l.Match(command))
	_, err = l.Register(l.t.Context())
	require.NoError(l.t, err)
	l.start(flags...)
	l.t.Cleanup(l.stop)
}

func (l *lent) start(flags ...string) {
	l.t.Helper()
	var err error
	l.agent, err = l.StartAgent(l.binary, flags...)
	require.NoError(l.t, err)
}

// stop checks that the agent exits with 0 after SIGTERM.
func (l *lent) stop() {
	err := l.agent.Stop()
	if l.t.Failed() {
		l.t.Log(l.agent.Log())
	}
	require.NoError(l.t, err, "%s", l.agent.Log())
}

// await waits until the agent's state on the Node is the given one.
func (l *lent) await(state string) *corev1.Node {
	l.t.Helper()
	return l.awaitText(`"state":"` + state + `"`)
}

// awaitText waits until the agent's state annotation contains a text.
func (l *lent) awaitText(text string) *corev1.Node {
	l.t.Helper()
	n, err := l.AwaitState(l.t.Context(), text)
	require.NoError(l.t, err, "%s", l.agent.Log())
	return n
}

// record returns the path of the file that the agent writes after its first sweep.
func (l *lent) record() string { return filepath.Join(filepath.Dir(l.Config()), "record.json") }

func (l *lent) awaitLog(text string) {
	l.t.Helper()
	require.Eventually(l.t, func() bool { return strings.Contains(l.agent.Log(), text) }, waitTimeout, poll, text)
}

func leavesAgainAndAgain(l *lent, command string) {
	l.await("armed")
	l.stop()
	program := startWaiting(l.t, "ev"+command)
	l.start()
	began := time.Now()
	program.matchByEvent(l.t, l.Workstation, l.record(), l.agent.Log)
	n := l.await("requested")
	request, there := reclaim.RequestFrom(n.Annotations, time.Now())
	require.True(l.t, there)
	require.Equal(l.t, "process-match: "+program.name, request.Reason)
	require.WithinRange(l.t, request.At, began.Truncate(time.Second), time.Now())
	require.Regexp(l.t, `"mode":"`+connector+`"`, n.Annotations[reclaim.AnnotationAgentState])
	l.awaitLog("state=requested") // if cleared earlier, the agent would repeat the first request

	require.NoError(l.t, l.Clear(l.t.Context())) // the program still runs, so there must be another request
	l.awaitLog(fmt.Sprintf("match.pid=%d match.comm=%s match.list=match_commands match.entry=%[2]s match.source=sweep", program.pid, program.name))
	require.Eventually(l.t, func() bool { // the state on the Node may still be the first request's
		second, there := reclaim.RequestFrom(l.await("requested").Annotations, time.Now())
		return there && second.At.After(request.At)
	}, waitTimeout, poll, "another request")
}

func findsWhatRuns(l *lent, command string) {
	l.await("armed")
	proctest.Sleeper(l.t, command)
	n := l.await("requested")
	require.Regexp(l.t, `"mode":"poll \(--poll is set(; `+unread+`)?\)"`, n.Annotations[reclaim.AnnotationAgentState])
	l.awaitLog("match.source=sweep")
}

func reportsWhatRuns(l *lent, command string) {
	l.await("armed")
	added := "new" + command
	l.stop() // a running agent could handle the program's event after the new entry
	proctest.Sleeper(l.t, added)
	l.start()
	awaitFirstSweep(l.t, l.record())
	require.NoError(l.t, l.Match(command, added))
	reported := `"alreadyRunning":["` + added + `"]`
	l.awaitText(reported)

	l.stop()
	n := &corev1.Node{Name: l.Name}
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:null}}}`, reclaim.AnnotationAgentState))
	require.NoError(l.t, l.Admin.Patch(l.t.Context(), n, patch)) // so that the next state is that of the new process
	l.start()
	n = l.awaitText(reported)
	require.NotContains(l.t, n.Annotations, reclaim.AnnotationRequested)

	proctest.Sleeper(l.t, added)
	require.Equal(l.t, "process-match: "+added, l.await("requested").Annotations[reclaim.AnnotationReason])
}

func waitsForItsNode(l *lent, command string) {
	n := l.await("armed")
	require.NoError(l.t, l.Admin.Delete(l.t.Context(), n))
	l.awaitLog("state=standby")
	proctest.Sleeper(l.t, command)
	_, err := l.Register(l.t.Context())
	require.NoError(l.t, err)
	l.await("requested") // found by the sweep after arming
}

func asksByHand(l *lent, _ string) {
	l.await("armed")
	out, err := l.Ask(l.t.Context(), l.binary, "reclaim", "lunch", "is", "over")
	require.NoError(l.t, err, out)
	require.Equal(l.t, "Node "+l.Name+": removal requested (manual: lunch is over)\nThis machine can join again later. To prevent that: sudo mkdir -p /etc/5spot && sudo touch /etc/5spot/keep\n", out)
	l.await("requested")

	out, err = l.Ask(l.t.Context(), l.binary, "reclaim")
	require.NoError(l.t, err, out)
	require.Contains(l.t, out, "Node "+l.Name+": removal was already requested (manual: lunch is over)\n")

	require.Eventually(l.t, func() bool { // status gives up if the API server stalls for 5 s
		out, err = l.Ask(l.t.Context(), l.binary, "status")
		return !strings.Contains(out, "no answer from the API server")
	}, waitTimeout, poll)
	require.ErrorContains(l.t, err, "exit status 3")
	require.Regexp(l.t, `agent: +requested, mode `+connector+`, version test`, out)
	require.Regexp(l.t, `request: +manual: lunch is over, 20`, out)
}

func waitsForAWebhook(l *lent, command string) {
	n := l.await("armed")
	webhook, err := workstation.NewWebhook()
	require.NoError(l.t, err)
	defer webhook.Close()
	webhook.Config.Webhooks[0].MatchConditions = []admissionv1.MatchCondition{{Name: "own", Expression: "request.name == '" + l.Name + "'"}}
	require.NoError(l.t, l.Admin.Create(l.t.Context(), webhook.Config))
	require.Eventually(l.t, func() bool {
		_ = l.Admin.Patch(l.t.Context(), n.DeepCopy(), client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"x":"y"}}}`)), client.DryRunAll)
		select {
		case <-webhook.Called():
			return true
		default:
			return false
		}
	}, waitTimeout, poll, "the webhook has no effect")
	proctest.Sleeper(l.t, command)
	l.await("requested") // a shorter timeout would cancel every attempt
}
