package admission

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
)

const (
	requestPatch = `{"metadata":{"annotations":{"5spot.finos.org/reclaim-requested":"true","5spot.finos.org/reclaim-reason":"process-match: java"}}}`
	clearPatch   = `{"metadata":{"annotations":{"5spot.finos.org/reclaim-requested":null,"5spot.finos.org/reclaim-reason":null}}}`
	statePatch   = `{"metadata":{"annotations":{"5spot.finos.org/reclaim-agent-state":"{\"state\":\"armed\"}"}}}`
	heartbeat    = `{"status":{"conditions":[{"type":"Ready","status":"True","reason":"KubeletReady","message":"posting"}]}}`
	setDenied    = "only system:node:ws-1 may set or change"
	removeDenied = "only system:node:ws-1 and cluster administrators may remove"
	labelPatch   = `{"metadata":{"labels":{"5spot.finos.org/reclaim-agent":"enabled"}}}`
	unlabelPatch = `{"metadata":{"labels":{"5spot.finos.org/reclaim-agent":null}}}`
)

// child is a child cluster with the policies and two Nodes, ws-1 and ws-2.
type child struct {
	cp                      *controlplane.ControlPlane
	admin, node, other, pod kubernetes.Interface
}

func startChild(t *testing.T) *child {
	t.Helper()
	cp, admin := start(t, "child")
	c := &child{cp: cp, admin: admin, node: nodeClient(t, cp, "ws-1"), other: nodeClient(t, cp, "ws-2")}
	c.pod = newNodeWriter(t, cp, admin)
	for name, as := range map[string]kubernetes.Interface{"ws-1": c.node, "ws-2": c.other} {
		_, err := as.CoreV1().Nodes().Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
		require.NoError(t, err)
	}
	require.Eventually(t, func() bool {
		_, err := admin.CoreV1().Nodes().Patch(t.Context(), "ws-2", "application/merge-patch+json", []byte(requestPatch),
			metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		return apierrors.IsForbidden(err)
	}, waitTimeout, poll, "the policy has no effect")
	return c
}

func TestReclaimAnnotations_WrittenByOwnNodeOnly(t *testing.T) {
	c := startChild(t)
	ctx := t.Context()
	for name, body := range map[string]string{"request": requestPatch, "agent state": statePatch} {
		t.Run(name+" is denied to other clients", func(t *testing.T) {
			requireDenied(t, patch(ctx, c.admin, "ws-1", body), setDenied)
			requireDenied(t, patch(ctx, c.admin, "ws-1", body, "status"), setDenied)
			requireDenied(t, patch(ctx, c.pod, "ws-1", body), setDenied)
			requireDenied(t, patch(ctx, c.pod, "ws-1", body, "status"), setDenied)
			require.True(t, apierrors.IsForbidden(patch(ctx, c.other, "ws-1", body)), "NodeRestriction")
		})
		t.Run(name+" is allowed to the node", func(t *testing.T) {
			require.NoError(t, patch(ctx, c.node, "ws-1", body))
			requireDenied(t, patch(ctx, c.pod, "ws-1", clearPatchOf(body)), removeDenied)
			requireDenied(t, patch(ctx, c.pod, "ws-1", clearPatchOf(body), "status"), removeDenied)
			require.NoError(t, patch(ctx, c.admin, "ws-1", clearPatchOf(body)), "the controller removes it as an administrator")
			require.NoError(t, patch(ctx, c.node, "ws-1", body, "status"))
			require.NoError(t, patch(ctx, c.node, "ws-1", clearPatchOf(body)))
		})
	}
	t.Run("only administrators may change the label", func(t *testing.T) { testLabel(ctx, t, c) })
	t.Run("writes that do not change the annotations are allowed", func(t *testing.T) { testUnchanged(ctx, t, c) })
	t.Run("only a node may register with the annotation", func(t *testing.T) { testCreate(ctx, t, c) })
	t.Run("the user name of a node is not sufficient without its group", func(t *testing.T) {
		impostor, err := c.cp.User("system:node:ws-1", "system:masters")
		require.NoError(t, err)
		requireDenied(t, patch(ctx, newClient(t, impostor.Config()), "ws-1", `{"metadata":{"annotations":{"5spot.finos.org/reclaim-reason":"x"}}}`), setDenied)
	})
	t.Run("the shell tool may request a removal", func(t *testing.T) { testShellTool(t, c) })
}

// testUnchanged checks that the policy skips heartbeats and other writes. Otherwise it would deny
// those of administrators and pods.
func testUnchanged(ctx context.Context, t *testing.T, c *child) {
	require.NoError(t, patch(ctx, c.node, "ws-1", requestPatch))
	require.NoError(t, patch(ctx, c.node, "ws-1", heartbeat, "status"))
	for _, as := range []kubernetes.Interface{c.admin, c.pod} {
		require.NoError(t, patch(ctx, as, "ws-1", heartbeat, "status"))
		require.NoError(t, patch(ctx, as, "ws-1", `{"spec":{"unschedulable":true}}`))
		require.NoError(t, patch(ctx, as, "ws-1", requestPatch), "the same value")
		require.NoError(t, patch(ctx, as, "ws-1", `{"metadata":{"labels":{"team":"a"}}}`))
		requireDenied(t, patch(ctx, as, "ws-1", `{"metadata":{"annotations":{"5spot.finos.org/reclaim-reason":"mine"}}}`), setDenied)
	}
	require.NoError(t, patch(ctx, c.admin, "ws-1", `{"metadata":{"annotations":{"5spot.finos.org/reclaim-reason":null}}}`), "one of two annotations")
	require.NoError(t, patch(ctx, c.admin, "ws-1", clearPatch))
	require.NoError(t, patch(ctx, c.admin, "ws-1", `{"metadata":{"annotations":null}}`))
}

// testLabel checks the label that installs and uninstalls the agent.
func testLabel(ctx context.Context, t *testing.T, c *child) {
	const others = "only cluster administrators may change the label"
	requireDenied(t, patch(ctx, c.pod, "ws-1", labelPatch), others)
	requireDenied(t, patch(ctx, c.node, "ws-1", labelPatch), others)
	requireDenied(t, patch(ctx, c.pod, "ws-1", `{"metadata":{"annotations":{"5spot.finos.org/projected-by":"x"}}}`), others)
	require.NoError(t, patch(ctx, c.admin, "ws-1", labelPatch))
	requireDenied(t, patch(ctx, c.pod, "ws-1", unlabelPatch), others)
	requireDenied(t, patch(ctx, c.pod, "ws-1", unlabelPatch, "status"), others)
	require.NoError(t, patch(ctx, c.pod, "ws-1", `{"metadata":{"labels":{"team":"b"}}}`), "another label")
	require.NoError(t, patch(ctx, c.admin, "ws-1", unlabelPatch))

	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "ws-5", Labels: map[string]string{reclaim.LabelAgent: reclaim.LabelAgentEnabled}}}
	_, err := c.pod.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
	requireDenied(t, err, others)
	_, err = nodeClient(t, c.cp, "ws-5").CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
	require.NoError(t, err, "a kubelet may register with the label")
}

func testCreate(ctx context.Context, t *testing.T, c *child) {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "ws-3", Annotations: map[string]string{reclaim.AnnotationRequested: "true"}}}
	for _, as := range []kubernetes.Interface{c.admin, c.pod} {
		_, err := as.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
		requireDenied(t, err, "only system:node:ws-3 may set or change")
	}
	_, err := nodeClient(t, c.cp, "ws-3").CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
	require.NoError(t, err)
	node.Name, node.Annotations = "ws-4", map[string]string{"example.org/team": "a"}
	_, err = c.admin.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
	require.NoError(t, err)
}

// testShellTool runs kubectl annotate with the kubelet's kubeconfig, like
// tools/reclaim-on-match.sh.
func testShellTool(t *testing.T, c *child) {
	user, err := c.cp.Node("ws-1")
	require.NoError(t, err)
	kubeconfig, err := user.KubeConfig()
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "kubelet.conf")
	require.NoError(t, os.WriteFile(file, kubeconfig, 0o600))
	out, err := exec.CommandContext(t.Context(), c.cp.Kubectl(), "--kubeconfig="+file, "--cache-dir="+t.TempDir(), "annotate", "node", "ws-1",
		reclaim.AnnotationRequested+"=true", reclaim.AnnotationReason+"=process-match: java",
		reclaim.AnnotationRequestedAt+"=2026-04-19T21:30:00Z").CombinedOutput()
	require.NoError(t, err, string(out))
}

// clearPatchOf returns the patch that removes the annotations of body.
func clearPatchOf(body string) string {
	if body == statePatch {
		return `{"metadata":{"annotations":{"5spot.finos.org/reclaim-agent-state":null}}}`
	}
	return clearPatch
}
