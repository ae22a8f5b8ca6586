package integration

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// requireDenied checks that a policy denied the request, and not RBAC or NodeRestriction.
func requireDenied(t *testing.T, err error, message string) {
	t.Helper()
	require.True(t, apierrors.IsForbidden(err), "%v", err)
	require.ErrorContains(t, err, "ValidatingAdmissionPolicy")
	require.ErrorContains(t, err, message)
}

func TestReclaimAnnotations_WrittenByOwnNodeOnly(t *testing.T) {
	const (
		set   = "only system:node:guarded may set or change"
		unset = "only system:node:guarded and cluster administrators may remove"
		label = "only cluster administrators may change the label"
	)
	l, ctx := newEnvironment(t)
	require.NotContains(t, kubectl(t, l.Child, "apply --server-side -k deploy/admission/child"), "Warning")
	kubectl(t, l.Child, "create clusterrole network --verb=create,patch --resource=nodes,nodes/status")
	kubectl(t, l.Child, "create clusterrolebinding network --clusterrole=network --serviceaccount=default:network")
	admin, pod := client.Client(l.ChildAdmin), as(t, l.Child, "system:serviceaccount:default:network")
	kubelet := as(t, l.Child, "system:node:guarded", "system:nodes")
	node := func(content string) client.Object {
		n := object(t, "v1", "Node", "guarded", content)
		n.SetNamespace("")
		return n
	}
	annotation := func(text string) string { return "metadata: {annotations: {5spot.finos.org/" + text + "}}" }
	agent := func(value string) string { return "metadata: {labels: {5spot.finos.org/reclaim-agent: " + value + "}}" }

	t.Log("only a node may register with a request or the label")
	requested := annotation("reclaim-requested: 'true'")
	eventually(t, func(c *assert.CollectT) { // until the policies have an effect
		require.ErrorContains(c, pod.Create(ctx, node(requested), client.DryRunAll), set)
		require.ErrorContains(c, pod.Create(ctx, node(agent("enabled")), client.DryRunAll), label)
	})
	requireDenied(t, admin.Create(ctx, node(requested)), set)
	require.NoError(t, kubelet.Create(ctx, node(requested), client.DryRunAll))
	require.NoError(t, kubelet.Create(ctx, node(agent("enabled")), client.DryRunAll))
	require.NoError(t, admin.Create(ctx, node("metadata: {annotations: {example.org/team: a}}")))

	// Metadata can also be written through the status.
	allowed := func(body string, users ...client.Client) {
		t.Helper()
		for i, user := range users {
			require.NoError(t, user.Status().Patch(ctx, node(""), mergePatch(body), client.DryRunAll), "user %d", i)
			require.NoError(t, user.Patch(ctx, node(""), mergePatch(body), client.DryRunAll), "user %d", i)
		}
		require.NoError(t, users[0].Patch(ctx, node(""), mergePatch(body)))
	}
	denied := func(body, message string, users ...client.Client) {
		t.Helper()
		for _, user := range users {
			requireDenied(t, user.Status().Patch(ctx, node(""), mergePatch(body)), message)
			requireDenied(t, user.Patch(ctx, node(""), mergePatch(body)), message)
		}
	}
	withoutGroup := as(t, l.Child, "system:node:guarded", "system:masters")
	for _, key := range []string{"reclaim-requested", "reclaim-reason", "reclaim-requested-at", "reclaim-agent-state"} {
		t.Log(key)
		denied(annotation(key+": 'true'"), set, admin, pod, withoutGroup)
		allowed(annotation(key+": 'true'"), kubelet)
		allowed(annotation(key+": 'true'"), admin, pod) // the same value
		denied(annotation(key+": other"), set, admin, pod)
		denied(annotation(key+": null"), unset, pod)
		allowed(annotation(key+": null"), admin, kubelet) // the controller is an administrator
		allowed(annotation(key+": 'true'"), kubelet)
	}

	t.Log("the label that installs the agent")
	denied(agent("enabled"), label, pod, kubelet)
	denied(annotation("projected-by: x"), label, pod)
	denied(annotation("reclaim-suspended: 'true'"), label, pod, kubelet)
	allowed(agent("enabled"), admin)
	denied(agent("null"), label, pod)

	t.Log("heartbeats and other writes")
	allowed("status: {conditions: [{type: Ready, status: 'True'}]}", kubelet, admin, pod)
	allowed("spec: {unschedulable: true}", admin, pod)
	allowed("metadata: {labels: {team: a}}", admin, pod)
	allowed(agent("null"), admin)
	allowed("metadata: {annotations: null}", admin)

	t.Log("the command of the shell tool")
	kubectl(t, l.Child, "--as=system:node:guarded --as-group=system:nodes annotate node guarded "+request[0])
}
