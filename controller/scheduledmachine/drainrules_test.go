package scheduledmachine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/drain"
)

func drainRule(t *testing.T, name, spec string) *unstructured.Unstructured {
	t.Helper()
	rule := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("spec: "+spec), &rule.Object))
	rule.SetGroupVersionKind(capi.Kind("MachineDrainRule"))
	rule.SetNamespace("team-a")
	rule.SetName(name)
	return rule
}

func TestDecodeDrainRule_SelectsMachines(t *testing.T) {
	for name, tt := range map[string]struct {
		machines string
		applies  bool
	}{
		"no selector":              {"[]", true},
		"of the Machine":           {"[{selector: {matchLabels: {os: linux}}}]", true},
		"of another Machine":       {"[{selector: {matchLabels: {os: windows}}}]", false},
		"of the Cluster":           {"[{clusterSelector: {matchExpressions: [{key: stage, operator: Exists}]}}]", true},
		"of another Cluster":       {"[{selector: {matchLabels: {os: linux}}, clusterSelector: {matchLabels: {stage: test}}}]", false},
		"one of several":           {"[{selector: {matchLabels: {os: windows}}}, {selector: {}}]", true},
		"one that selects nothing": {"[{selector: {matchLabels: {os: linux}, matchExpressions: [{key: os, operator: DoesNotExist}]}}]", false},
	} {
		t.Run(name, func(t *testing.T) {
			rule := drainRule(t, "a", "{drain: {behavior: Skip}, machines: "+tt.machines+"}")
			_, applies, err := decodeDrainRule(rule, labels.Set{"os": "linux"}, labels.Set{"stage": "prod"})
			require.NoError(t, err)
			require.Equal(t, tt.applies, applies)
		})
	}
}

func TestDecodeDrainRule_BehaviorAndPods(t *testing.T) {
	decode := func(spec string) (drain.Rule, error) {
		rule, _, err := decodeDrainRule(drainRule(t, "a", spec), nil, nil)
		return rule, err
	}
	rule, err := decode("{drain: {behavior: Drain, order: 3}, pods: [{selector: {matchLabels: {app: db}}}, {namespaceSelector: {matchLabels: {a: b}}}]}")
	require.NoError(t, err)
	require.Equal(t, drain.Evict, rule.Behavior)
	require.EqualValues(t, 3, rule.Order)
	require.Len(t, rule.Pods, 2)
	require.Equal(t, "app=db", rule.Pods[0].Pod.String())
	require.True(t, rule.Pods[0].Namespace.Matches(nil))
	require.True(t, rule.Pods[1].Pod.Matches(nil))
	require.Equal(t, "a=b", rule.Pods[1].Namespace.String())

	for spec, says := range map[string]string{
		"{drain: {behavior: Dance}}": `spec.drain.behavior: "Dance" is unknown`,
		"{drain: {behavior: Skip}, pods: [{selector: {matchExpressions: [{key: a, operator: Near}]}}]}":            `spec.pods[0]: "Near" is not a valid label selector operator`,
		"{drain: {behavior: Skip}, machines: [{clusterSelector: {matchExpressions: [{key: a, operator: Near}]}}]}": `spec.machines[0]: "Near"`,
	} {
		_, err := decode(spec)
		require.ErrorContains(t, err, says)
	}
}

// leaves ends the schedule of a machine with one pod, and reports whether the pod was not evicted.
func leaves(t *testing.T, rules ...*unstructured.Unstructured) (d *fixture, kept bool) {
	t.Helper()
	d = newFixture(t, func(sm *v1beta1.ScheduledMachine) { sm.Spec.GracefulShutdownTimeout = "0s" })
	d.reconcile()
	d.join()
	for _, rule := range rules {
		require.NoError(t, d.management.Create(t.Context(), rule.DeepCopy()))
	}
	pod := &corev1.Pod{Namespace: "shop", Name: "db", Spec: corev1.PodSpec{NodeName: d.name.Name}}
	require.NoError(t, d.child.Create(t.Context(), pod))
	d.now = monday.Add(12 * time.Hour)
	d.reconcileUntilStable()
	var pods corev1.PodList
	require.NoError(t, d.child.List(t.Context(), &pods))
	return d, len(pods.Items) == 1
}

func TestDrain_FollowsMachineDrainRules(t *testing.T) {
	skip := drainRule(t, "b", "{drain: {behavior: Skip}}")
	for name, tt := range map[string]struct {
		rules []*unstructured.Unstructured
		kept  bool
	}{
		"no rule":                        {nil, false},
		"skip":                           {[]*unstructured.Unstructured{skip}, true},
		"the first rule by name applies": {[]*unstructured.Unstructured{skip, drainRule(t, "a", "{drain: {behavior: Drain}}")}, false},
	} {
		t.Run(name, func(t *testing.T) {
			d, kept := leaves(t, tt.rules...)
			require.Equal(t, tt.kept, kept)
			require.Nil(t, d.machine())
		})
	}
}

func TestDrain_ReportsInvalidRule(t *testing.T) {
	d, kept := leaves(t, drainRule(t, "a", "{drain: {behavior: Dance}}"))
	require.True(t, kept)
	require.NotNil(t, d.machine())
	waiting := meta.FindStatusCondition(d.stored().Status.Conditions, v1beta1.ConditionShuttingDown)
	require.Equal(t, v1beta1.ReasonDraining, waiting.Reason)
	require.Equal(t, `Node ws-1 cannot be drained: MachineDrainRule team-a/a: spec.drain.behavior: "Dance" is unknown; use Drain, Skip or WaitCompleted`, waiting.Message)
}
