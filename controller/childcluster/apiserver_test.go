package childcluster

import (
	"encoding/binary"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

// apiServer is a fake API server of a child cluster. It only serves Nodes.
type apiServer struct {
	*httptest.Server
	nodes []corev1.Node
	// intercept handles a request instead of the server if it returns true.
	intercept atomic.Pointer[func(http.ResponseWriter, *http.Request) bool]
	// calls counts the requests that are not watches.
	calls atomic.Int64
	// events are sent to the watchers of Nodes.
	events chan corev1.Node

	mu    sync.Mutex
	conns map[net.Conn]bool
}

func newAPIServer(t testing.TB, nodes ...corev1.Node) *apiServer {
	t.Helper()
	s := &apiServer{nodes: nodes, events: make(chan corev1.Node), conns: map[net.Conn]bool{}}
	s.Server = httptest.NewUnstartedServer(s)
	s.EnableHTTP2 = true
	s.Config.ConnState = s.track
	s.StartTLS()
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

func (s *apiServer) track(conn net.Conn, state http.ConnState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if state == http.StateClosed {
		delete(s.conns, conn)
		return
	}
	s.conns[conn] = true
}

func (s *apiServer) connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.conns)
}

// answer replaces the server's responses until it is called with nil.
func (s *apiServer) answer(with func(http.ResponseWriter, *http.Request) bool) {
	if with == nil {
		s.intercept.Store(nil)
		return
	}
	s.intercept.Store(&with)
}

func status(code int) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, _ *http.Request) bool {
		http.Error(w, "not now", code)
		return true
	}
}

func (s *apiServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !isWatch(r) {
		s.calls.Add(1)
	}
	if with := s.intercept.Load(); with != nil && (*with)(w, r) {
		return
	}
	ofNodes := strings.HasSuffix(r.URL.Path, "/nodes")
	switch {
	case r.Method != http.MethodGet:
		writeObject(w, &metav1.Status{Status: metav1.StatusSuccess})
	case isWatch(r) && ofNodes:
		s.watch(w, r, s.nodes)
	case isWatch(r):
		s.watch(w, r, nil)
	case ofNodes:
		writeObject(w, &corev1.NodeList{ResourceVersion: "1", Items: s.nodes})
	default:
		writeObject(w, &corev1.ConfigMapList{ResourceVersion: "1"})
	}
}

// watch streams the current objects, the bookmark that ends the initial list, and events.
func (s *apiServer) watch(w http.ResponseWriter, r *http.Request, nodes []corev1.Node) {
	w.Header().Set("Content-Type", runtime.ContentTypeProtobuf+";stream=watch")
	w.WriteHeader(http.StatusOK)
	for i := range nodes {
		if !writeEvent(w, "ADDED", &nodes[i]) {
			return
		}
	}
	end := &corev1.Node{ResourceVersion: "1", Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}}
	if !strings.HasSuffix(r.URL.Path, "/nodes") {
		writeEvent(w, "BOOKMARK", placedLike(r, end.ObjectMeta))
		<-r.Context().Done()
		return
	}
	writeEvent(w, "BOOKMARK", end)
	for {
		select {
		case <-r.Context().Done():
			return
		case node := <-s.events:
			if !writeEvent(w, "MODIFIED", &node) {
				return
			}
		}
	}
}

func placedLike(r *http.Request, of metav1.ObjectMeta) runtime.Object {
	if strings.HasSuffix(r.URL.Path, "/configmaps") {
		return &corev1.ConfigMap{ObjectMeta: of}
	}
	return &corev1.Namespace{ObjectMeta: of}
}

func writeObject(w http.ResponseWriter, object runtime.Object) {
	w.Header().Set("Content-Type", runtime.ContentTypeProtobuf)
	_, _ = w.Write(encode(object))
}

func writeEvent(w http.ResponseWriter, kind string, object runtime.Object) bool {
	event := &metav1.WatchEvent{Type: kind, Object: runtime.RawExtension{Raw: encode(object)}}
	body, err := event.Marshal()
	if err != nil {
		panic(err)
	}
	if _, err := w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(body)))); err != nil {
		return false
	}
	_, err = w.Write(body)
	w.(http.Flusher).Flush()
	return err == nil
}

func encode(object runtime.Object) []byte {
	protobuf, _ := runtime.SerializerInfoForMediaType(scheme.Codecs.SupportedMediaTypes(), runtime.ContentTypeProtobuf)
	body, err := runtime.Encode(scheme.Codecs.EncoderForVersion(protobuf.Serializer, corev1.SchemeGroupVersion), object)
	if err != nil {
		panic(err)
	}
	return body
}

// kubeconfig returns a kubeconfig for the server.
func (s *apiServer) kubeconfig(t testing.TB) []byte {
	t.Helper()
	return kubeconfig(t, func(_ *clientcmdapi.Config, c *clientcmdapi.Cluster, _ *clientcmdapi.AuthInfo) {
		c.Server = s.URL
		c.CertificateAuthorityData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	})
}

func node(name string) corev1.Node {
	return corev1.Node{Name: name, ResourceVersion: "1"}
}

func requireGone(t testing.TB, s *apiServer) {
	t.Helper()
	require.Eventually(t, func() bool { return s.connections() == 0 }, waitTimeout, poll, "connections are still open")
}
