package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/stubk0smotron"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

func TestMain(m *testing.M) {
	testenv.ControllerMain()
	if os.Getenv(runMainVariable) == "" {
		ctrl.SetLogger(logr.Discard())
	}
	if err := os.Setenv("TZ", "Europe/Zurich"); err != nil { // in UTC, lend needs --timezone
		panic(err)
	}
	m.Run()
}

// The commands of the tutorial run against real API servers, Cluster API and the controller. k0smotron
// and the host are simulated, and the test writes the agent's annotations.
func TestManual_ShowsTheRealOutput(t *testing.T) {
	i := install(t, testenv.Options{Hosts: &stubk0smotron.Options{Host: func(string) stubk0smotron.Host {
		return stubk0smotron.Host{Pods: []stubk0smotron.Pods{{Name: "app", Count: 3}}}
	}}})
	i.screen = 80
	controller, err := i.StartController(i.Management.Kubeconfig, "--probe-hosts=false")
	require.NoError(t, err)
	t.Cleanup(func() { controller.End(syscall.SIGTERM) })
	const version = " app.kubernetes.io/version=v1.3.0 --overwrite"
	kubectl(t, i.Management, `-n team-a patch k0smotroncontrolplane team-a-child --type=merge -p {"spec":{"version":"v1.34.1-k0s.1"}}`,
		"-n 5spot-system label deployment 5spot-controller"+version)
	kubectl(t, i.Child, "-n 5spot-system label daemonset 5spot-reclaim-agent"+version)
	i.finds(t)
	healthy := i.shows(t, "check")

	lent := i.shows(t, "lend ws-1 --address root@ws-1.example.org --programs my-editor --timezone Europe/Zurich --for 1h --ssh-key "+keyFile(t))
	i.await(t, func(s v1beta1.ScheduledMachineStatus) bool { return s.Phase == v1beta1.PhaseActive })
	i.annotate(t, fmt.Sprintf(`%s={"state":"armed","configHash":%q}`, reclaim.AnnotationAgentState, reclaim.ConfigFor([]string{"my-editor"}).Hash()))
	i.await(t, func(s v1beta1.ScheduledMachineStatus) bool {
		return meta.IsStatusConditionTrue(s.Conditions, v1beta1.ConditionAgentReady) && meta.IsStatusConditionTrue(s.Conditions, v1beta1.ConditionReady)
	})
	active := i.getMachines(t)

	i.annotate(t, reclaim.AnnotationRequested+"=true", reclaim.AnnotationReason+"="+reclaim.ProcessMatch("my-editor"))
	i.await(t, func(s v1beta1.ScheduledMachineStatus) bool {
		return s.Phase == v1beta1.PhaseDisabled && s.Reclaim.ReturnsAt != nil
	})
	timeline, status := i.shows(t, "timeline ws-1"), i.shows(t, "status")
	inventory := i.shows(t, "lend --like ws-1 --for 1h --dry-run=server --from "+file(t, "name,address\nws-2,ws-2.example.org\nws-3,ws-3.example.org\n"))

	shell := gitOps{&i.server, t.TempDir(), filepath.Dir(i.Management.Kubectl()) + ":" + os.Getenv("PATH")}
	shell.sh(t, firstCommands(t, "start/tutorial.md", "6. Continue, or clean up"))
	i.await(t, func(s v1beta1.ScheduledMachineStatus) bool { return s.NextActivation != nil })

	problems := func() string {
		return regexp.MustCompile(`(?m)^ok .*\n( .*\n)*`).ReplaceAllString(i.shows(t, "check --probe-hosts=false"), "")
	}
	i.setController(t, controllerState{status: upgrading, pod: waiting("controller", "ImagePullBackOff")})
	unfinished := problems()
	i.setController(t, controllerState{status: rolledOut})
	put(t, i.Admin, provider("", 0, 0))
	broken := problems()

	requireShown(t, "start/tutorial.md", healthy, lent, active, timeline, status)
	requireShown(t, "reference/plugin.md", broken, unfinished, inventory)
}

// shows returns the output of a command of the plugin in the namespace team-a.
func (i *installation) shows(t *testing.T, command string) string {
	t.Helper()
	out, err := i.run(t, strings.Fields(command+" -n=team-a")...)
	require.NotEmpty(t, out, "%s: %v", command, err)
	return i.stderr.String() + strings.ReplaceAll(out, " --kubeconfig="+i.owner, "")
}

// annotate writes annotations as the agent of ws-1.
func (i *installation) annotate(t *testing.T, annotations ...string) {
	t.Helper()
	_, err := i.Child.RunKubectl(t.Context(), append([]string{"--as=system:node:ws-1", "--as-group=system:nodes", "annotate", "node", "ws-1"}, annotations...)...)
	require.NoError(t, err)
}

func (i *installation) getMachines(t *testing.T) string {
	t.Helper()
	out, err := i.Management.RunKubectl(t.Context(), "-n=team-a", "get", "sm")
	require.NoError(t, err)
	return out
}

func (i *installation) await(t *testing.T, reached func(v1beta1.ScheduledMachineStatus) bool) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		status := i.stored(t, "team-a").Status
		require.True(c, reached(status), "%s: %s", status.Phase, status.Message)
	}, 3*time.Minute, 100*time.Millisecond)
}

// requireShown compares the output in the blocks text and console of a page with the real one. In a
// console block, each line that begins with $ starts another output.
func requireShown(t *testing.T, page string, outputs ...string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(controlplane.Root(), "docs", page))
	require.NoError(t, err)
	var shown, actual []string
	for _, block := range regexp.MustCompile("(?ms)^```(?:text|console)\n(.*?)^```$").FindAllStringSubmatch(string(text), -1) {
		for _, output := range regexp.MustCompile(`(?m)^\$ .*\n`).Split(block[1], -1) {
			if output != "" {
				shown = append(shown, masked(output))
			}
		}
	}
	for _, output := range outputs {
		actual = append(actual, masked(output))
	}
	assert.Equal(t, actual, shown, "docs/%s has to show:\n%s", page, strings.Join(outputs, "\n"))
}

// masked removes what differs from run to run: times, versions, the widths of columns, and the order of
// the steps of a removal, which run in parallel.
func masked(output string) string {
	varying := regexp.MustCompile(`\d{4}-\d\d-\d\d[ T][\d:]+Z?|\d+ ms +█+|\bv?\d+\.\d+\.\d+\b|\b(\d+[ms])+$`)
	var lines, steps []string
	for line := range strings.Lines(strings.TrimSpace(output)) {
		plain := strings.Join(strings.Fields(varying.ReplaceAllString(strings.TrimSpace(line), "…")), " ")
		if strings.Contains(line, "█") {
			steps = append(steps, plain)
		} else {
			lines = append(lines, plain)
		}
	}
	slices.Sort(steps)
	return strings.Join(append(lines, steps...), "\n")
}
