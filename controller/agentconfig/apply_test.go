package agentconfig

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

func TestActions_OnAPIServer(t *testing.T) {
	admin, err := client.New(controlplane.ForTest(t, controlplane.Options{}).Config, client.Options{})
	require.NoError(t, err)
	t.Run("an action does not change an object with another UID", func(t *testing.T) { testPreconditions(t, admin) })
	t.Run("all fields have one field manager and are removed", func(t *testing.T) { testCleanup(t, admin) })
	t.Run("a ConfigMap that cannot be updated is replaced", func(t *testing.T) { testReplaceConfigMap(t, admin) })
	t.Run("a ConfigMap that a policy refuses is kept", func(t *testing.T) { testRefusedConfigMap(t, admin) })
	t.Run("the label is removed even if the annotation is missing", func(t *testing.T) { testCleanupWithoutMark(t, admin) })
}

// An action must not change an object that was created again with the same name, nor create a Node.
func testPreconditions(t *testing.T, admin client.Client) {
	t.Helper()
	ctx := t.Context()
	run := func(a action) error { return a.run(ctx, admin, ownerID) }
	require.NoError(t, run(action{verb: ensureNamespace}))
	require.NoError(t, run(action{verb: applyConfig, node: "ws-1", machine: "ws-1", text: "match_commands = []"}))
	node := &corev1.Node{Name: "ws-1", Annotations: map[string]string{reclaim.AnnotationAgentState: "{}"}}
	require.NoError(t, admin.Create(ctx, node))
	before := node.DeepCopy()

	for _, v := range []verb{applyLabel, releaseLabel, clearState, releaseNode, applyConfig, deleteConfig, ensureNamespace} {
		err := run(action{verb: v, node: "ws-1", uid: "earlier-uid"})
		require.True(t, childcluster.Moved(err), "%s: %v", v, err)
	}
	for _, v := range []verb{applyLabel, releaseLabel, clearState, releaseNode} {
		err := run(action{verb: v, node: "ws-2", uid: "deleted-uid"})
		require.True(t, childcluster.Moved(err), "%s: %v", v, err)
	}
	require.NoError(t, admin.Get(ctx, client.ObjectKeyFromObject(node), node))
	require.Equal(t, before.ResourceVersion, node.ResourceVersion)
	require.True(t, apierrors.IsNotFound(admin.Get(ctx, client.ObjectKey{Name: "ws-2"}, node)))
}

func testCleanup(t *testing.T, admin client.Client) {
	t.Helper()
	ctx := t.Context()
	node := &corev1.Node{
		Name: "ws-3", Labels: map[string]string{"team": "a"}, Annotations: map[string]string{reclaim.AnnotationAgentState: "{}", "example.org/x": "y"},
	}
	require.NoError(t, admin.Create(ctx, node, client.FieldOwner("other-client")))
	untouched := node.DeepCopy()

	seen := observe(node)
	seen.namespace = nil
	applyAll(t, admin, seen.plan([]desired{desiredFor(t, seen, "ws-3", "java")}))
	require.NoError(t, admin.Get(ctx, client.ObjectKeyFromObject(node), node))
	require.Equal(t, reclaim.LabelAgentEnabled, node.Labels[reclaim.LabelAgent])
	owned := 0
	for _, entry := range node.ManagedFields {
		if entry.Manager == string(FieldManager) {
			owned++
			require.JSONEq(t, `{"f:metadata":{"f:annotations":{"f:5spot.finos.org/projected-by":{}},"f:labels":{"f:5spot.finos.org/reclaim-agent":{}}}}`,
				string(entry.FieldsV1.GetRawBytes()))
		}
	}
	require.Equal(t, 1, owned)

	configMap := &corev1.ConfigMap{}
	require.NoError(t, admin.Get(ctx, client.ObjectKey{Namespace: reclaim.Namespace, Name: "reclaim-agent-ws-3"}, configMap))
	require.Equal(t, textOf(t, "ws-3", "java"), configMap.Data[reclaim.ConfigKey])
	applyAll(t, admin, observe(node, configMap).plan(nil))
	require.NoError(t, admin.Get(ctx, client.ObjectKeyFromObject(node), node))
	require.Equal(t, untouched.Labels, node.Labels)
	require.Equal(t, map[string]string{"example.org/x": "y"}, node.Annotations)
	require.True(t, apierrors.IsNotFound(admin.Get(ctx, client.ObjectKeyFromObject(configMap), configMap)))
}

// Otherwise a client that may write ConfigMaps could give the agent another configuration.
func testReplaceConfigMap(t *testing.T, admin client.Client) {
	t.Helper()
	for name, fill := range map[string]func(*corev1.ConfigMap){
		"immutable": func(c *corev1.ConfigMap) {
			c.Data, c.Immutable = map[string]string{reclaim.ConfigKey: "match_commands = []"}, new(true)
		},
		"binary": func(c *corev1.ConfigMap) { c.BinaryData = map[string][]byte{reclaim.ConfigKey: []byte("x")} },
		"full":   func(c *corev1.ConfigMap) { c.Data = map[string]string{"x": strings.Repeat("x", 1<<20)} },
	} {
		there := &corev1.ConfigMap{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(name)}
		fill(there)
		require.NoError(t, admin.Create(t.Context(), there))
		require.NoError(t, action{verb: applyConfig, node: name, machine: name, text: "match_commands = ['java']"}.run(t.Context(), admin, ownerID), name)
		require.NoError(t, admin.Get(t.Context(), client.ObjectKeyFromObject(there), there))
		require.Equal(t, map[string]string{reclaim.ConfigKey: "match_commands = ['java']"}, there.Data, name)
	}
}

func testRefusedConfigMap(t *testing.T, admin client.Client) {
	t.Helper()
	ctx, name := t.Context(), metav1.ObjectMeta{Name: "freeze"}
	rule := admissionv1.NamedRuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
	}
	rule.APIGroups, rule.APIVersions, rule.Resources = []string{""}, []string{"v1"}, []string{"configmaps"}
	require.NoError(t, admin.Create(ctx, &admissionv1.ValidatingAdmissionPolicy{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicySpec{
		MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{rule}},
		Validations:      []admissionv1.Validation{{Expression: `object.?data[?'reclaim.toml'].orValue('') != 'refused'`}},
	}}))
	require.NoError(t, admin.Create(ctx, &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
		PolicyName: name.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
	}}))
	refuses := func(c client.Client, node string) bool {
		return apierrors.IsInvalid(action{verb: applyConfig, node: node, machine: node, text: "refused"}.run(ctx, c, ownerID))
	}
	require.Eventually(t, func() bool { return refuses(client.NewDryRunClient(admin), "missing") }, time.Minute, 100*time.Millisecond)

	for node, immutable := range map[string]bool{"kept": false, "kept-immutable": true} {
		there := &corev1.ConfigMap{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(node), Immutable: &immutable}
		require.NoError(t, admin.Create(ctx, there))
		require.True(t, refuses(admin, node), node)
		require.NoError(t, admin.Get(ctx, client.ObjectKeyFromObject(there), there), node)
	}
}

// Server-side apply only removes the label if the controller owns it, so the label of an
// administrator is kept.
func testCleanupWithoutMark(t *testing.T, admin client.Client) {
	t.Helper()
	ctx := t.Context()
	for name, labels := range map[string]map[string]string{"ws-4": nil, "ws-5": {reclaim.LabelAgent: reclaim.LabelAgentEnabled}} {
		node := nodeNamed(name)
		node.UID, node.Labels = "", labels
		require.NoError(t, admin.Create(ctx, node, client.FieldOwner("other-client")))
		seen := observe(node)
		applyAll(t, admin, seen.plan([]desired{desiredFor(t, seen, name, "java")}))
		unmark := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"`+reclaim.LabelProjectedBy+`":null}}}`))
		require.NoError(t, admin.Patch(ctx, node, unmark))
		configMap := &corev1.ConfigMap{}
		require.NoError(t, admin.Get(ctx, client.ObjectKey{Namespace: reclaim.Namespace, Name: reclaim.ConfigMapName(name)}, configMap))

		applyAll(t, admin, observe(node, configMap).plan(nil))
		require.NoError(t, admin.Get(ctx, client.ObjectKeyFromObject(node), node))
		require.Equal(t, labels, node.Labels, name)
		require.Empty(t, node.Annotations, name)
	}
}

func applyAll(t *testing.T, admin client.Client, plan [][]action) {
	t.Helper()
	require.NotEmpty(t, plan)
	for _, sequence := range plan {
		for _, a := range sequence {
			require.NoError(t, a.run(t.Context(), admin, ownerID), a.verb)
		}
	}
}
