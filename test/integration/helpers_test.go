package integration

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/test/framework/controlplane"
	"5spot.finos.org/node-reclaim/test/framework/testenv"
)

// create creates a ScheduledMachine. The test deletes it at its end.
func create(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	t.Helper()
	require.NoError(t, l.Admin.Create(t.Context(), sm))
	t.Cleanup(func() { remove(t, l, sm) })
}

// active creates a ScheduledMachine and waits until it is Active. Its pods exist by then.
func active(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	t.Helper()
	create(t, l, sm)
	awaitPhase(t, l, sm, v1beta1.PhaseActive)
}

// remove deletes a ScheduledMachine. It sets the kill switch first, because a PodDisruptionBudget
// blocks the drain.
func remove(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) {
	t.Helper()
	ctx := context.Background()
	require.NoError(t, client.IgnoreNotFound(l.Admin.Patch(ctx, sm.DeepCopy(), mergePatch("spec: {killSwitch: true}"))))
	require.NoError(t, client.IgnoreNotFound(l.Admin.Delete(ctx, sm)))
	require.Eventually(t, func() bool {
		return apierrors.IsNotFound(l.Admin.Get(ctx, client.ObjectKeyFromObject(sm), &v1beta1.ScheduledMachine{}))
	}, waitTimeout, poll, "the ScheduledMachine is not deleted")
}

func awaitPhase(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine, want v1beta1.Phase) {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		status := read(t, l, sm).Status
		require.Equal(c, want, status.Phase, status.Message)
	})
}

// awaitCondition waits for a condition whose message contains the texts.
func awaitCondition(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine, kind string, status metav1.ConditionStatus, reason string, texts ...string) {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		got := meta.FindStatusCondition(read(t, l, sm).Status.Conditions, kind)
		require.True(c, got != nil && got.Status == status && got.Reason == reason, "%s is not %s %s: %v", kind, status, reason, got)
		for _, text := range texts {
			require.Contains(c, got.Message, text)
		}
	})
}

func patchSpec(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine, spec string) {
	t.Helper()
	require.NoError(t, l.Admin.Patch(t.Context(), sm.DeepCopy(), mergePatch(`{"spec":`+spec+`}`)))
}

func read(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) *v1beta1.ScheduledMachine {
	t.Helper()
	got := &v1beta1.ScheduledMachine{}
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
	found, err := capi.GetMachine(context.Background(), l.Admin, types.NamespacedName{Namespace: testenv.Namespace, Name: name})
	require.NoError(t, err)
	return found
}

// reclaimEvents counts the EmergencyReclaim events of a ScheduledMachine.
func reclaimEvents(t *testing.T, l *testenv.Environment, sm *v1beta1.ScheduledMachine) int {
	t.Helper()
	var events corev1.EventList
	require.NoError(t, l.Admin.List(t.Context(), &events, client.MatchingFields{"involvedObject.uid": string(sm.UID), "reason": "EmergencyReclaim"}))
	return len(events.Items)
}

// annotate writes annotations, given as key=value, with the identity of a kubelet.
func annotate(t *testing.T, l *testenv.Environment, kubelet, name string, annotations ...string) error {
	node := &corev1.Node{Name: name}
	changes := client.MergeFrom(node.DeepCopy())
	for _, annotation := range annotations {
		key, value, _ := strings.Cut(annotation, "=")
		metav1.SetMetaDataAnnotation(&node.ObjectMeta, key, value)
	}
	return as(t, l.Child, "system:node:"+kubelet, "system:nodes").Patch(t.Context(), node, changes)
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

// mergePatch accepts JSON and YAML.
func mergePatch(patch string) client.Patch {
	data, _ := yaml.YAMLToJSON([]byte(patch)) // the API server rejects an empty patch
	return client.RawPatch(types.MergePatchType, data)
}

func object(t *testing.T, apiVersion, kind, name, content string) *unstructured.Unstructured {
	t.Helper()
	u := &unstructured.Unstructured{}
	require.NoError(t, yaml.Unmarshal([]byte("{apiVersion: "+apiVersion+", kind: "+kind+", "+content+"}"), u))
	u.SetNamespace(testenv.Namespace)
	u.SetName(name)
	return u
}

func eventually(t *testing.T, check func(*assert.CollectT)) {
	t.Helper()
	require.EventuallyWithT(t, check, waitTimeout, poll)
}

// createObject retries while a new definition is not served yet.
func createObject(t *testing.T, u *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		require.NoError(c, shared.Admin.Create(t.Context(), u, client.FieldValidation("Strict")))
	})
	return u
}

func patch(t *testing.T, u client.Object, text string) {
	t.Helper()
	require.NoError(t, shared.Admin.Patch(t.Context(), u, mergePatch(text)))
}

// await reads an object until its JSON, without quotes, has all the texts.
func await(t *testing.T, u *unstructured.Unstructured, texts ...string) {
	t.Helper()
	eventually(t, func(c *assert.CollectT) {
		require.NoError(c, shared.Admin.Get(t.Context(), client.ObjectKeyFromObject(u), u))
		u.SetManagedFields(nil)
		data, err := u.MarshalJSON()
		require.NoError(c, err)
		for _, text := range texts {
			require.Contains(c, strings.NewReplacer(`"`, "", `\`, "").Replace(string(data)), text)
		}
	})
}

// kubeconfigOf returns the kubeconfig of a user with a certificate.
func kubeconfigOf(t *testing.T, on *controlplane.ControlPlane, name string) []byte {
	t.Helper()
	kubeconfig, err := on.KubeconfigOf(name)
	require.NoError(t, err)
	return kubeconfig
}

// as returns a client that acts as a user.
func as(t *testing.T, on *controlplane.ControlPlane, name string, groups ...string) client.Client {
	t.Helper()
	config := rest.CopyConfig(on.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: name, Groups: groups}
	c, err := client.New(config, client.Options{Scheme: shared.Admin.Scheme(), Mapper: shared.Admin.RESTMapper()})
	require.NoError(t, err)
	return c
}

// readFile returns the content of a file whose path is absolute, or relative to this package.
func readFile(t *testing.T, path ...string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	return content
}
