package apiserver_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	apply "k8s.io/client-go/applyconfigurations/core/v1"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
	"5spot.finos.org/node-reclaim/test/sim/apiserver"
)

// direct calls the server at once.
type direct struct{}

func (direct) Do(_ context.Context, _ apiserver.Call, run func() (any, error)) (any, error) {
	return run()
}

func serve(t *testing.T, objects ...client.Object) (*apiserver.Client, *[]apiserver.Change) {
	t.Helper()
	changes := &[]apiserver.Change{}
	now := func() time.Time { return time.Date(2026, 4, 19, 21, 30, 0, 5000, time.UTC) }
	server := apiserver.New(clientgoscheme.Scheme, now, func(c apiserver.Change) { *changes = append(*changes, c) })
	c := apiserver.NewClient(server, direct{})
	for _, object := range objects {
		require.NoError(t, c.Create(t.Context(), object))
	}
	*changes = nil
	return c, changes
}

func node(name string) *corev1.Node {
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"theirs": "1"}}}
}

func pod(name, on string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "work", Name: name}, Spec: corev1.PodSpec{NodeName: on}}
}

func TestServer_RejectsOutdatedWrites(t *testing.T) {
	c, changes := serve(t, node("ws-1"))
	old := &corev1.Node{}
	require.NoError(t, c.Get(t.Context(), types.NamespacedName{Name: "ws-1"}, old))
	latest := old.DeepCopy()
	latest.Spec.Unschedulable = true
	require.NoError(t, c.Update(t.Context(), latest))
	require.True(t, apierrors.IsConflict(c.Update(t.Context(), old)))
	other := types.UID("another")
	require.True(t, apierrors.IsConflict(c.Delete(t.Context(), old, client.Preconditions{UID: &other})))
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"uid":"another"}}`))
	require.True(t, childcluster.Moved(c.Patch(t.Context(), node("ws-1"), patch)), "as another Node of that name")
	require.True(t, apierrors.IsAlreadyExists(c.Create(t.Context(), node("ws-1"))))
	require.Len(t, *changes, 1)
}

func TestServer_SeparatesStatusFromSpec(t *testing.T) {
	c, changes := serve(t, node("ws-1"))
	n := &corev1.Node{}
	require.NoError(t, c.Get(t.Context(), types.NamespacedName{Name: "ws-1"}, n))
	n.Spec.Unschedulable, n.Status.Phase = true, corev1.NodeRunning
	require.NoError(t, c.Status().Update(t.Context(), n.DeepCopy()))
	require.False(t, (*changes)[0].New.(*corev1.Node).Spec.Unschedulable)
	n.ResourceVersion, n.Status.Phase = "", corev1.NodePending
	require.NoError(t, c.Update(t.Context(), n))
	require.True(t, n.Spec.Unschedulable)
	require.Equal(t, corev1.NodeRunning, n.Status.Phase)
	require.EqualValues(t, 2, n.Generation)
	require.NoError(t, c.Update(t.Context(), n))
	require.Len(t, *changes, 2, "an update without a change has no event")
}

func TestServer_DeletesObjectAfterLastFinalizer(t *testing.T) {
	machine := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Machine", "spec": map[string]any{"a": int64(1)}}}
	machine.SetName("ws-1")
	machine.SetFinalizers([]string{"example.org/last"})
	c, changes := serve(t, machine)
	require.NoError(t, c.Delete(t.Context(), machine))
	require.NotNil(t, (*changes)[0].New.GetDeletionTimestamp())
	patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
	require.NoError(t, c.Patch(t.Context(), machine, patch))
	require.Nil(t, (*changes)[1].New)
	require.True(t, apierrors.IsNotFound(c.Get(t.Context(), types.NamespacedName{Name: "ws-1"}, machine)))
}

func TestServer_DeletesPodWithGracePeriodZero(t *testing.T) {
	c, changes := serve(t, pod("a", "ws-1"), pod("b", "ws-2"))
	eviction := &policyv1.Eviction{}
	require.NoError(t, c.SubResource("eviction").Create(t.Context(), pod("a", ""), eviction))
	require.EqualValues(t, 30, *(*changes)[0].New.GetDeletionGracePeriodSeconds())
	require.NoError(t, c.Delete(t.Context(), pod("a", ""), client.GracePeriodSeconds(1)))
	require.EqualValues(t, 1, *(*changes)[1].New.GetDeletionGracePeriodSeconds())
	require.NoError(t, c.Delete(t.Context(), pod("a", ""), client.GracePeriodSeconds(0)))
	require.Nil(t, (*changes)[2].New)

	left := &metav1.PartialObjectMetadataList{}
	left.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	on := client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector("spec.nodeName", "ws-2")}
	require.NoError(t, c.List(t.Context(), left, on))
	require.Len(t, left.Items, 1)
	require.Equal(t, "b", left.Items[0].Name)
	require.NoError(t, c.Delete(t.Context(), &left.Items[0]))
}

func TestServer_ApplyRemovesFieldsOfManager(t *testing.T) {
	c, _ := serve(t, node("ws-1"))
	ours := client.FieldOwner("5spot")
	require.NoError(t, c.Apply(t.Context(), apply.Node("ws-1").WithLabels(map[string]string{"ours": "1"}).WithAnnotations(map[string]string{"mark": "1"}), ours))
	require.NoError(t, c.Apply(t.Context(), apply.Node("ws-1").WithAnnotations(map[string]string{"mark": "1"}), ours))
	n := &corev1.Node{}
	require.NoError(t, c.Get(t.Context(), types.NamespacedName{Name: "ws-1"}, n))
	require.Equal(t, map[string]string{"theirs": "1"}, n.Labels)
	require.Equal(t, map[string]string{"mark": "1"}, n.Annotations)
	require.NoError(t, c.Apply(t.Context(), apply.ConfigMap("new", "team-a").WithData(map[string]string{"a": "b"}), ours))
	require.True(t, childcluster.Moved(c.Apply(t.Context(), apply.Node("gone").WithUID("x"), ours)))
}
