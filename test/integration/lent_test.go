package integration

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// The steps share a machine, because each one costs the API servers seconds.
func TestLentMachine_FromJoinToReclaim(t *testing.T) {
	l, ctx := newEnvironment(t)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte("users: [{name: kubelet-bootstrap, user: {token: abc123.0123456789abcdef}}]"))
	require.NoError(t, errors.Join(err, w.Close()))
	sm := testenv.ScheduledMachine("lent", "127.0.25.1", "java")
	sm.Annotations = map[string]string{v1beta1.AgentCheckAnnotation: v1beta1.AgentCheckCurrentList}
	require.NoError(t, l.Admin.Create(ctx, &corev1.Secret{
		Namespace: sm.Namespace, Name: sm.Name, Type: childcluster.SecretType,
		StringData: map[string]string{"value": "write_files:\n- content: " + base64.StdEncoding.EncodeToString(packed.Bytes())},
	}))
	token := &corev1.Secret{Namespace: "kube-system", Name: "bootstrap-token-abc123"}
	require.NoError(t, l.ChildAdmin.Create(ctx, token))
	active(t, l, sm)
	require.Eventually(t, func() bool {
		return apierrors.IsNotFound(l.ChildAdmin.Get(ctx, client.ObjectKeyFromObject(token), token))
	}, waitTimeout, poll, "the join token is not revoked")

	t.Run("the agent's taint keeps those of other managers", func(t *testing.T) { testAgentTaint(t, l, sm) })
	t.Run("the agent's label keeps those of other managers", func(t *testing.T) { testAgentLabel(t, l, sm) })
	t.Run("a request with an invalid time and reason counts", func(t *testing.T) { testInvalidRequest(t, l, sm) })
}

// The taint is patched and the label is applied, by the same field manager.
func testAgentTaint(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	awaitTaint := func(want bool) {
		t.Helper()
		require.Eventually(t, func() bool { return childcluster.NodeOf(childNode(t, l, sm.Name)).NotArmed == want }, waitTimeout, poll)
	}
	awaitTaint(true)
	kubectl(t, l.Child, "taint node lent team=a:NoSchedule")
	state := fmt.Sprintf(`{"state":"armed","configHash":%q}`, reclaim.ConfigFor(sm.Spec.KillIfCommands).Hash())
	require.NoError(t, annotate(t, l, sm.Name, sm.Name, reclaim.AnnotationAgentState+"="+state))
	awaitTaint(false)
	patchSpec(t, l, sm, `{"killIfCommands":["idea"]}`)
	awaitTaint(true)
	patchSpec(t, l, sm, `{"killIfCommands":null}`)
	awaitTaint(false)
	require.Eventually(t, func() bool { return childNode(t, l, sm.Name).Labels[reclaim.LabelAgent] == "" }, waitTimeout, poll)
	require.Contains(t, childNode(t, l, sm.Name).Spec.Taints, corev1.Taint{Key: "team", Value: "a", Effect: corev1.TaintEffectNoSchedule})
}

// The controller uses server-side apply, so it neither removes nor overwrites labels of others.
func testAgentLabel(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	kata := `{"apiVersion":"v1","kind":"Node","metadata":{"name":"lent","labels":{"kata":"true"}}}`
	require.NoError(t, l.ChildAdmin.Patch(t.Context(), childNode(t, l, sm.Name), client.RawPatch(types.ApplyPatchType, []byte(kata)), client.FieldOwner("kata-deploy")))
	for _, step := range []struct{ byHand, reason, left string }{
		{"-", v1beta1.ReasonInstalling, ""},
		{"=enabled", v1beta1.ReasonInstalling, "enabled"},
		{"=never", v1beta1.ReasonLabelRefused, "never"},
	} {
		kubectl(t, l.Child, "label --overwrite node lent "+reclaim.LabelAgent+step.byHand)
		patchSpec(t, l, sm, `{"killIfCommands":["java"]}`)
		awaitCondition(t, l, sm, v1beta1.ConditionAgentReady, metav1.ConditionFalse, step.reason)
		eventually(t, func(c *assert.CollectT) { // the reason Installing may precede the label
			require.Equal(c, cmp.Or(step.left, "enabled"), childNode(t, l, sm.Name).Labels[reclaim.LabelAgent])
		})

		patchSpec(t, l, sm, `{"killIfCommands":null}`)
		eventually(t, func(c *assert.CollectT) {
			node := childNode(t, l, sm.Name)
			require.Nil(c, meta.FindStatusCondition(read(t, l, sm).Status.Conditions, v1beta1.ConditionAgentReady))
			require.NotContains(c, node.Annotations, reclaim.LabelProjectedBy)
			require.Equal(c, step.left, node.Labels[reclaim.LabelAgent])
			require.Equal(c, "true", node.Labels["kata"])
		})
	}
}

// The API server would reject a record with the zero time, and an event with a long note.
func testInvalidRequest(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	kubectl(t, l.Child, "label node lent "+reclaim.LabelAgent+"-")
	patchSpec(t, l, sm, `{"killIfCommands":["java"]}`)
	awaitCondition(t, l, sm, v1beta1.ConditionAgentReady, metav1.ConditionFalse, v1beta1.ReasonInstalling)
	record := reclaimMachine(t, l, sm, request[0], reclaim.AnnotationRequestedAt+"=0001-01-01T00:00:00Z",
		reclaim.AnnotationReason+"=\x1b[2Jprocess-match: %s%n\n\u202e"+strings.Repeat("<script>", 5000))
	require.True(t, record.RequestedAt.Equal(&record.ObservedAt))
	require.Contains(t, record.Reason, "process-match: %s%n")
	require.Regexp(t, `^\PC{1,256}$`, record.Reason)
}
