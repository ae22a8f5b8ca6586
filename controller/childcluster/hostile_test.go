package childcluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	apiwatch "k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// floodedNode has 250 KB of annotations, of which the controller reads some.
func floodedNode(name string) *corev1.Node {
	big := strings.Repeat("x", 50<<10)
	return &corev1.Node{Name: name, Labels: map[string]string{"big": big}, Annotations: map[string]string{
		reclaim.AnnotationReason: big, reclaim.AnnotationAgentState: big, reclaim.LabelProjectedBy: big, "big": big,
	}}
}

// withoutStreaming makes a server refuse to stream the first list, as before Kubernetes 1.34.
func withoutStreaming(w http.ResponseWriter, r *http.Request) bool {
	return r.URL.Query().Has("sendInitialEvents") && status(http.StatusBadRequest)(w, r)
}

// maxKept is the most that may stay in memory of a floodedNode, in bytes.
const maxKept = 8 << 10

func connectTo(t *testing.T, server *apiServer) *Connection {
	t.Helper()
	f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
	f.reconcile(t, "child")
	connection, err := f.Cache.Get(keyOf("child"))
	require.NoError(t, err)
	return connection
}

func TestHostileChild_DoesNotFillTheMemory(t *testing.T) {
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request) bool{"stream": nil, "list": withoutStreaming} {
		t.Run(name, func(t *testing.T) {
			server := newAPIServer(t, *floodedNode("ws-1"), *floodedNode("ws-2"))
			server.answer(answer)
			var kept corev1.NodeList
			require.NoError(t, connectTo(t, server).reader.List(t.Context(), &kept))
			require.Len(t, kept.Items, 2)
			for _, node := range kept.Items {
				require.Less(t, node.Size(), maxKept)
			}
		})
	}
}

// A first list that never ends must not pile up whole Nodes.
func TestHostileChild_NodesAreStrippedWhileTheyStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stream := apiwatch.NewFake()
		source := &toolscache.ListWatch{WatchFuncWithContext: func(context.Context, metav1.ListOptions) (apiwatch.Interface, error) {
			return stream, nil
		}}
		informer := newConnection(nil, nil).newInformer(source, &corev1.Node{}, 0, nil)
		var stripped atomic.Int64
		require.NoError(t, informer.SetTransform(transform(func(node *corev1.Node) *corev1.Node {
			stripped.Add(1)
			return strippedNode(node)
		})))
		go informer.RunWithContext(t.Context())
		for i := range 3 {
			stream.Add(floodedNode(fmt.Sprint("ws-", i)))
			synctest.Wait()
			require.EqualValues(t, i+1, stripped.Load())
		}
		require.False(t, informer.HasSynced())
	})
}

func TestHostileChild_StrippedNodeSharesNoLongString(t *testing.T) {
	node := floodedNode("ws-1")
	kept := strippedNode(node).Annotations
	require.NotEmpty(t, kept)
	for key, value := range kept {
		require.NotSame(t, unsafe.StringData(node.Annotations[key]), unsafe.StringData(value), key)
	}
}

func TestHostileChild_EndlessAnswerIsCutOff(t *testing.T) {
	server := newAPIServer(t)
	server.answer(func(w http.ResponseWriter, _ *http.Request) bool {
		w.Header().Set("Content-Type", runtime.ContentTypeProtobuf)
		_, _ = io.CopyN(w, &endless{}, 4*maxAnswer)
		return true
	})
	config, err := ParseKubeconfig(server.kubeconfig(t))
	require.NoError(t, err)
	httpClient, err := newHTTPClient(t.Context(), config)
	require.NoError(t, err)
	response, err := httpClient.Get(server.URL + "/api/v1/nodes")
	require.NoError(t, err)
	defer response.Body.Close()
	accepted, err := io.Copy(io.Discard, response.Body)
	require.ErrorIs(t, err, ErrTooLarge)
	require.EqualValues(t, 16<<20, accepted)
}

// The informers have the same limits as the client.
func TestHostileChild_OversizedEventEndsTheWatch(t *testing.T) {
	server := newAPIServer(t)
	var once sync.Once
	ended := make(chan struct{})
	server.answer(func(w http.ResponseWriter, r *http.Request) (handled bool) {
		if isWatch(r) && strings.HasSuffix(r.URL.Path, "/nodes") {
			once.Do(func() { server.watch(w, r, nil); close(ended); handled = true })
		}
		return handled
	})
	connection := connectTo(t, server)
	oversized := node("ws-1")
	oversized.Spec.ProviderID = strings.Repeat("x", maxEvent)
	server.events <- oversized
	select {
	case <-ended:
	case <-time.After(waitTimeout):
		t.Fatal("the watch goes on")
	}
	var kept corev1.NodeList
	require.NoError(t, connection.reader.List(t.Context(), &kept))
	require.Empty(t, kept.Items)
}

// A child cluster that does not respond, or fails, must neither delay the calls to another one nor
// reduce their number.
func TestTwoChildren_OneDoesNotDelayTheOther(t *testing.T) {
	hang := func(_ http.ResponseWriter, r *http.Request) bool { <-r.Context().Done(); return true }
	reset := func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }
	late := func(_ http.ResponseWriter, r *http.Request) bool {
		select {
		case <-r.Context().Done():
		case <-time.After(2 * time.Second):
		}
		return false
	}
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request) bool{"hangs": hang, "resets": reset, "late": late, "streams": nil} {
		t.Run(name, func(t *testing.T) {
			good, bad := newAPIServer(t, node("ws-1")), newAPIServer(t, node("ws-2"))
			f := newFixture(t, scheduled("ws-1", "good"), scheduled("ws-2", "bad"),
				secretFor("good", good.kubeconfig(t)), secretFor("bad", bad.kubeconfig(t)))
			f.reconcile(t, "good")
			f.reconcile(t, "bad")
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			bad.answer(answer)
			busy(ctx, t, f, keyOf("bad"))
			if answer == nil {
				go bad.send(ctx, *floodedNode("ws-2"))
			}

			connection, err := f.Cache.Get(keyOf("good"))
			require.NoError(t, err)
			before := good.calls.Load()
			start := time.Now()
			for range 20 {
				require.NoError(t, deleteNode(t.Context(), connection))
				require.Equal(t, checkInterval, f.reconcile(t, "good"))
			}
			require.Less(t, time.Since(start), time.Minute, "behind the other cluster, each call would wait for callTimeout")
			require.EqualValues(t, 2*20, good.calls.Load()-before)
		})
	}
}

// send repeats an event for as long as the server takes it.
func (s *apiServer) send(ctx context.Context, node corev1.Node) {
	for {
		select {
		case <-ctx.Done():
			return
		case s.events <- node:
		}
	}
}

// busy occupies all slots of a child cluster and checks its connection continuously.
func busy(ctx context.Context, t *testing.T, f *fixture, key ClusterKey) {
	t.Helper()
	connection, err := f.Cache.Get(key)
	require.NoError(t, err)
	for range 2 * parallelWrites {
		go func() {
			for ctx.Err() == nil && connection.running.Err() == nil {
				_ = deleteNode(ctx, connection)
			}
		}()
	}
	go func() {
		for ctx.Err() == nil {
			_, _ = f.Reconcile(ctx, ctrl.Request{NamespacedName: types.NamespacedName(key)})
		}
	}()
}

func deleteNode(ctx context.Context, connection *Connection) error {
	return connection.Do(ctx, func(ctx context.Context) error {
		return connection.Client.Delete(ctx, &corev1.Node{Name: "ws-1"}, client.GracePeriodSeconds(1))
	})
}
