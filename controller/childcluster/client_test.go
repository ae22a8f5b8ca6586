package childcluster

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	apply "k8s.io/client-go/applyconfigurations/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func inJSON(body string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.Header().Set("Content-Type", runtime.ContentTypeJSON)
		_, _ = fmt.Fprint(w, body)
	}
}

// The client does not use discovery, and the size limits accept every kind of response.
func TestConnection_ClientReachesEveryKindInUse(t *testing.T) {
	server := newAPIServer(t)
	f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
	f.reconcile(t, "child")
	connection, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
	c, ctx := connection.Client, t.Context()
	pod := &corev1.Pod{Namespace: "shop", Name: "web"}
	answer := func(object runtime.Object) func(http.ResponseWriter) {
		return func(w http.ResponseWriter) { writeObject(w, object) }
	}
	ok := answer(&metav1.Status{Status: metav1.StatusSuccess})
	for want, tt := range map[string]struct {
		call   func() error
		answer func(http.ResponseWriter)
	}{
		"GET /api/v1/pods": {func() error {
			pods, err := PodsOnNode(ctx, connection, "ws-1")
			require.Len(t, pods, 1)
			return err
		}, inJSON(`{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/v1","items":[{"metadata":{"name":"web"}}]}`)},
		"DELETE /api/v1/namespaces/shop/pods/web":        {func() error { return c.Delete(ctx, pod.DeepCopy()) }, ok},
		"POST /api/v1/namespaces/shop/pods/web/eviction": {func() error { return c.SubResource("eviction").Create(ctx, pod.DeepCopy(), &policyv1.Eviction{}) }, ok},
		"GET /api/v1/nodes/ws-1":                         {func() error { return c.Get(ctx, client.ObjectKey{Name: "ws-1"}, &corev1.Node{}) }, answer(&corev1.Node{})},
		"PATCH /api/v1/nodes/ws-2": {func() error {
			node := node("ws-2")
			return c.Patch(ctx, &node, client.RawPatch(types.MergePatchType, []byte("{}")))
		}, answer(&corev1.Node{})},
		"PATCH /api/v1/nodes/ws-3": {func() error { return c.Apply(ctx, apply.Node("ws-3"), client.FieldOwner("test")) }, inJSON(`{"kind":"Node","apiVersion":"v1"}`)},
	} {
		t.Run(want, func(t *testing.T) {
			var reached atomic.Int64
			server.answer(func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method+" "+r.URL.Path != want {
					return false // an informer's
				}
				if r.Method != http.MethodGet || strings.HasPrefix(r.Header.Get("Accept"), runtime.ContentTypeProtobuf) {
					reached.Add(1)
				}
				tt.answer(w)
				return true
			})
			require.NoError(t, tt.call())
			require.EqualValues(t, 1, reached.Load())
		})
	}
}
