package agentconfig

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

func childKey(name string) childcluster.ClusterKey {
	return childcluster.ClusterKey{Namespace: "team-a", Name: name}
}

func stateText(t testing.TB, state string, config reclaim.Config, alreadyRunning ...string) func(*corev1.Node) {
	t.Helper()
	text, err := json.Marshal(reclaim.AgentState{
		State: state, Mode: "poll (no ACK within 1s)", ConfigHash: config.Hash(), Version: "v1", AlreadyRunning: alreadyRunning,
	})
	require.NoError(t, err)
	return annotated(reclaim.AnnotationAgentState, string(text))
}

func notReporting(n *corev1.Node) { n.Status.Conditions[0].Status = corev1.ConditionUnknown }

func TestAgentReady(t *testing.T) {
	config := reclaim.ConfigFor([]string{"steamwebhelper"})
	says := func(state string, alreadyRunning ...string) func(*corev1.Node) {
		return stateText(t, state, config, alreadyRunning...)
	}
	for name, tt := range map[string]struct {
		seen   *observed
		status metav1.ConditionStatus
		reason string
		says   string
	}{
		"no Node":                       {observe(), metav1.ConditionFalse, v1beta1.ReasonNoNode, "not in its cluster"},
		"not labelled yet":              {observe(nodeNamed("ws-1")), metav1.ConditionFalse, v1beta1.ReasonInstalling, "is labelling Node ws-1"},
		"no agent yet":                  {observe(labelled("ws-1")), metav1.ConditionFalse, v1beta1.ReasonInstalling, "no agent has reported"},
		"label set by an administrator": {observe(nodeNamed("ws-1", label("never"))), metav1.ConditionFalse, v1beta1.ReasonLabelRefused, `"never"`},
		"armed":                         {observe(labelled("ws-1", says("armed"))), metav1.ConditionTrue, v1beta1.ReasonArmed, "Agent v1, poll (no ACK within 1s)"},
		"already running":               {observe(labelled("ws-1", says("armed", "java", "a\"b"))), metav1.ConditionTrue, v1beta1.ReasonAlreadyRunning, `Already running on ws-1: ["java" "a\"b"]. The machine leaves the next time`},
		"requesting":                    {observe(labelled("ws-1", says("requesting"))), metav1.ConditionTrue, v1beta1.ReasonRequesting, "Agent v1"},
		"requested":                     {observe(labelled("ws-1", says("requested"))), metav1.ConditionTrue, v1beta1.ReasonRequested, "Agent v1"},
		"standby":                       {observe(labelled("ws-1", says("standby"))), metav1.ConditionFalse, v1beta1.ReasonStandby, "5spot-reclaim-agent status"},
		"inert":                         {observe(labelled("ws-1", says("inert"))), metav1.ConditionFalse, v1beta1.ReasonInert, "configuration is empty"},
		"outdated configuration":        {observe(labelled("ws-1", stateText(t, "armed", reclaim.Config{}))), metav1.ConditionFalse, v1beta1.ReasonConfigPending, config.Hash()},
		"the kubelet does not report":   {observe(labelled("ws-1", says("armed"), notReporting)), metav1.ConditionUnknown, v1beta1.ReasonStale, `last reported "armed"`},
		"no JSON":                       {observe(labelled("ws-1", annotated(reclaim.AnnotationAgentState, "fine"))), metav1.ConditionFalse, v1beta1.ReasonStateUnreadable, "not JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			got := desiredFor(t, tt.seen, "ws-1", "steamwebhelper").agentReady(tt.seen, nil, nil)
			require.Equal(t, []any{tt.status, tt.reason, int64(7)}, []any{got.Status, got.Reason, got.ObservedGeneration})
			require.Contains(t, got.Message, tt.says)
			require.NotContains(t, got.Message, "in its arguments")
		})
	}
}

func TestAgentReady_IsAbsentWithoutKillIfCommands(t *testing.T) {
	seen := observe(labelled("ws-1"))
	require.Nil(t, desiredFor(t, seen, "ws-1").agentReady(seen, nil, &metav1.Condition{}))
	seen = observe(configFor("ws-1", ownerID, ""))
	require.Equal(t, v1beta1.ReasonRemoving, desiredFor(t, seen, "ws-1").agentReady(seen, nil, nil).Reason)
}

func TestAgentReady_IsUnknownWhileTheChildIsUnreachable(t *testing.T) {
	unreachable := errors.New("connection refused")
	got := desiredFor(t, observe(), "ws-1", "java").agentReady(nil, unreachable, nil)
	require.Equal(t, metav1.ConditionUnknown, got.Status)
	require.Contains(t, got.Message, "connection refused")
	require.Nil(t, desiredFor(t, observe(), "ws-1").agentReady(nil, unreachable, nil), "without killIfCommands the condition is absent")
	require.Equal(t, metav1.ConditionUnknown, desiredFor(t, observe(), "ws-1").agentReady(nil, unreachable, &metav1.Condition{}).Status)
}

// The text of the API server can differ at each attempt. A compromised one could use that to cause
// endless status updates.
func TestAgentReady_RefusedWriteHasConstantText(t *testing.T) {
	messages := map[string]bool{}
	for _, quota := range []string{"quota exceeded, used 7", "quota exceeded, used 8"} {
		seen := observe(nodeNamed("ws-1"))
		err := apierrors.NewForbidden(corev1.Resource("configmaps"), "reclaim-agent-ws-1", errors.New(quota))
		seen.failed["ws-1"] = failure{action{verb: applyConfig, node: "ws-1"}, err}
		got := desiredFor(t, seen, "ws-1", "java").agentReady(seen, nil, nil)
		require.Equal(t, v1beta1.ReasonNotProjected, got.Reason)
		messages[got.Message] = true
	}
	require.Len(t, messages, 1)
	require.Contains(t, slices.Collect(maps.Keys(messages))[0], "applying the ConfigMap ws-1: the child cluster's API server rejected the request: Forbidden")
}

func TestAgentReady_NamesPodSecurityThatKeepsTheInstallerOut(t *testing.T) {
	seen := observe(labelled("ws-1"))
	seen.namespace.Labels[reclaim.PodSecurityLabel] = "restricted"
	require.Contains(t, desiredFor(t, seen, "ws-1", "java").agentReady(seen, nil, nil).Message, "enforce=restricted, which does not admit the installer")
}

func TestAgentReady_NamesInvalidEntries(t *testing.T) {
	w := desiredFor(t, observe(), "ws-1", "steamwebhelper", "two\nlines", "", " ", "go")
	got := w.agentReady(observe(), nil, nil)
	require.Equal(t, v1beta1.ReasonInvalidEntry, got.Reason)
	for _, field := range []string{"spec.killIfCommands[1]", "spec.killIfCommands[2]", "spec.killIfCommands[3]"} {
		require.Contains(t, got.Message, field)
	}
	require.NotContains(t, got.Message, "\n")
	require.Equal(t, reclaim.ConfigFor([]string{"steamwebhelper", "go"}), w.list.config)
	require.Contains(t, got.Message, "All other entries are in force")

	none := desiredFor(t, observe(), "ws-1", "kubelet").agentReady(observe(), nil, nil)
	require.Contains(t, none.Message, "No entry is in force")
}

func TestBroad_ListsFirstEntries(t *testing.T) {
	require.Empty(t, broad(reclaim.ConfigFor([]string{"go", "comm:code", "/opt/idea/", "com.intellij.idea.Main", "steamwebhelper"})))
	require.Equal(t, `["java" "idea"] also match any process that has them in its arguments, for example "man java". To match the command name only, write comm:NAME`,
		broad(reclaim.ConfigFor([]string{"java", "idea"})))
	require.Contains(t, broad(reclaim.ConfigFor(strings.Fields("one two three four five six seven"))), `"five"] and 2 more also`)
}

func TestNewList_ResultParses(t *testing.T) {
	for _, entry := range []string{"java", `back\slash "quoted"`, "tab\there", "\x1bc", "ünïcode", strings.Repeat("x", 256), "# no comment", "/opt/a b/"} {
		l, err := newList(machineNamed("ws-1", entry))
		require.NoError(t, err)
		require.Empty(t, l.faults)
		got, err := reclaim.Parse(reclaim.ConfigKey, []byte(l.text))
		require.NoError(t, err, l.text)
		require.Equal(t, l.config, got)
	}
}
