package childcluster

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	goruntime "runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// floodedNode has 250 KB of annotations, of which the controller reads some.
func floodedNode(name string) *corev1.Node {
	big := strings.Repeat("x", 50<<10)
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"big": big}, Annotations: map[string]string{
		reclaim.AnnotationReason: big, reclaim.AnnotationAgentState: big, reclaim.LabelProjectedBy: big, "big": big,
	}}}
}

// flood streams 150 MB of Nodes, and then calls sent.
func flood(w http.ResponseWriter, r *http.Request, sent func()) bool {
	if !isWatch(r) || !strings.HasSuffix(r.URL.Path, "/nodes") {
		return false
	}
	defer sent()
	var frame bytes.Buffer
	w.Header().Set("Content-Type", runtime.ContentTypeProtobuf+";stream=watch")
	writeEvent(&recorder{&frame}, "ADDED", floodedNode("ws-00000000"))
	name := bytes.Index(frame.Bytes(), []byte("ws-00000000"))
	for i := range 600 {
		copy(frame.Bytes()[name:], fmt.Sprintf("ws-%08d", i))
		if _, err := w.Write(frame.Bytes()); err != nil {
			return true
		}
	}
	return true
}

// recorder is an http.ResponseWriter that keeps the body.
type recorder struct{ *bytes.Buffer }

func (*recorder) Header() http.Header { return http.Header{} }
func (*recorder) WriteHeader(int)     {}
func (*recorder) Flush()              {}

// bigList responds to every request with a list of 64 MiB. It calls sent when the client has
// refused the rest of one.
func bigList(list []byte) func(http.ResponseWriter, *http.Request, func()) bool {
	return func(w http.ResponseWriter, r *http.Request, sent func()) bool {
		if isWatch(r) {
			http.Error(w, "no watch", http.StatusBadRequest)
			return true
		}
		if r.URL.Query().Get("limit") == "1" {
			return false
		}
		w.Header().Set("Content-Type", runtime.ContentTypeProtobuf)
		if _, err := w.Write(list); err != nil {
			sent()
		}
		return true
	}
}

// heapGrowth returns the maximum growth of the live heap while do runs.
func heapGrowth(do func()) uint64 {
	live := func() uint64 {
		goruntime.GC()
		var stats goruntime.MemStats
		goruntime.ReadMemStats(&stats)
		return stats.HeapAlloc
	}
	before, most := live(), uint64(0)
	done := make(chan struct{})
	go func() { defer close(done); do() }()
	for {
		select {
		case <-done:
			return most - min(before, most)
		case <-time.After(50 * time.Millisecond):
			most = max(most, live())
		}
	}
}

func TestHostileChild_DoesNotFillTheMemory(t *testing.T) {
	page := &corev1.NodeList{}
	for i := range 64 * 4 {
		page.Items = append(page.Items, *floodedNode(fmt.Sprint(i)))
	}
	list := encode(page)
	require.Greater(t, len(list), 60<<20)
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request, func()) bool{"stream": flood, "list": bigList(list)} {
		t.Run(name, func(t *testing.T) {
			server := newAPIServer(t)
			f := newFixture(t, scheduled("ws-1", "child"), secretFor("child", server.kubeconfig(t)))
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			server.answer(func(w http.ResponseWriter, r *http.Request) bool { return answer(w, r, cancel) })
			grown := heapGrowth(func() {
				_, err := f.Reconcile(ctx, ctrl.Request{NamespacedName: types.NamespacedName(keyOf("child"))})
				require.NoError(t, err)
			})
			t.Logf("%d MiB", grown>>20)
			require.Less(t, grown, uint64(60<<20))
			_, err := f.Cache.Get(keyOf("child"))
			require.Error(t, err)
		})
	}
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
		return connection.Client.Delete(ctx, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "ws-1"}}, client.GracePeriodSeconds(1))
	})
}
