package integration

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/process"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// create creates a ScheduledMachine. The test deletes it at its end.
func create(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	require.NoError(t, l.Admin.Create(t.Context(), sm))
	t.Cleanup(func() { remove(t, l, sm) })
}

// active creates a ScheduledMachine and waits for its Node and pods in the child cluster.
func active(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	create(t, l, sm)
	awaitPhase(t, l, sm, v1alpha1.PhaseActive)
	require.Eventually(t, func() bool { return len(podsOf(t, l, sm.Name)) == podsPerHost }, waitTimeout, poll)
}

// remove deletes a ScheduledMachine. It sets the kill switch first, because a PodDisruptionBudget
// blocks the drain.
func remove(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine) {
	t.Helper()
	ctx := context.Background()
	kill := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"killSwitch":true}}`))
	require.NoError(t, client.IgnoreNotFound(l.Admin.Patch(ctx, sm.DeepCopy(), kill)))
	require.NoError(t, client.IgnoreNotFound(l.Admin.Delete(ctx, sm)))
	require.Eventually(t, func() bool {
		return apierrors.IsNotFound(l.Admin.Get(ctx, client.ObjectKeyFromObject(sm), &v1alpha1.ScheduledMachine{}))
	}, waitTimeout, poll, "the ScheduledMachine is not deleted")
}

func awaitPhase(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine, want v1alpha1.Phase) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		status := read(t, l, sm).Status
		require.Equal(c, want, status.Phase, status.Message)
	}, waitTimeout, poll)
}

// awaitCondition waits for a condition whose message contains the texts.
func awaitCondition(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine, kind string, status metav1.ConditionStatus, reason string, texts ...string) {
	t.Helper()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		got := meta.FindStatusCondition(read(t, l, sm).Status.Conditions, kind)
		require.True(c, got != nil && got.Status == status && got.Reason == reason, "%s is not %s %s: %v", kind, status, reason, got)
		for _, text := range texts {
			require.Contains(c, got.Message, text)
		}
	}, waitTimeout, poll)
}

func patchSpec(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine, spec string) {
	t.Helper()
	require.NoError(t, l.Admin.Patch(t.Context(), sm.DeepCopy(), mergePatch(`{"spec":`+spec+`}`)))
}

func read(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine) *v1alpha1.ScheduledMachine {
	t.Helper()
	got := &v1alpha1.ScheduledMachine{}
	require.NoError(t, l.Admin.Get(context.Background(), client.ObjectKeyFromObject(sm), got))
	return got
}

func podsOf(t *testing.T, l *testenv.Environment, node string) []corev1.Pod {
	t.Helper()
	var pods corev1.PodList
	require.NoError(t, l.ChildAdmin.List(context.Background(), &pods, client.MatchingFields{"spec.nodeName": node}))
	return pods.Items
}

// machineOf returns the Machine with that name, or nil.
func machineOf(t *testing.T, l *testenv.Environment, name string) *unstructured.Unstructured {
	t.Helper()
	found, err := capi.GetMachine(context.Background(), l.Admin, capi.V1Beta2, types.NamespacedName{Namespace: testenv.Namespace, Name: name})
	require.NoError(t, err)
	return found
}

// eventsOf counts the events on a ScheduledMachine by reason.
func eventsOf(t *testing.T, l *testenv.Environment, sm *v1alpha1.ScheduledMachine) map[string]int {
	t.Helper()
	var all eventsv1.EventList
	require.NoError(t, l.Admin.List(context.Background(), &all, client.InNamespace(testenv.Namespace)))
	reasons := map[string]int{}
	for _, event := range all.Items {
		if event.Regarding.UID == sm.UID {
			reasons[event.Reason]++
		}
	}
	return reasons
}

// annotate runs kubectl with a node's identity, like the shell tool.
func annotate(t *testing.T, l *testenv.Environment, as, node string, annotations ...string) error {
	_, err := l.Child.RunKubectl(t.Context(), append([]string{"--as=system:node:" + as, "--as-group=system:nodes", "annotate", "node", node}, annotations...)...)
	return err
}

// kubectl runs a command as an administrator.
func kubectl(t *testing.T, on *controlplane.ControlPlane, command string) string {
	t.Helper()
	out, err := on.RunKubectl(t.Context(), strings.Fields(command)...)
	require.NoError(t, err)
	return out
}

var request = []string{
	"5spot.finos.org/reclaim-requested=true",
	"5spot.finos.org/reclaim-reason=process-match: java",
	"5spot.finos.org/reclaim-requested-at=2026-04-19T21:30:00Z",
}

// childNode returns a Node, or an empty one if it does not exist.
func childNode(t *testing.T, l *testenv.Environment, name string) *corev1.Node {
	t.Helper()
	node := &corev1.Node{}
	require.NoError(t, client.IgnoreNotFound(l.ChildAdmin.Get(context.Background(), types.NamespacedName{Name: name}, node)))
	return node
}

func mergePatch(patch string) client.Patch {
	return client.RawPatch(types.MergePatchType, []byte(patch))
}

// freeAddress returns a local address with an unused port.
func freeAddress(t *testing.T) string {
	t.Helper()
	addresses, err := process.FreeAddresses(1)
	require.NoError(t, err)
	return addresses[0]
}

// get returns the body of an HTTP GET, or "" unless its status is 200.
func get(url string) string {
	response, err := http.Get(url)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(text)
}
