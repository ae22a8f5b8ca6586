package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// serveNode starts an API server with the Node ws-1, and returns the path of its kubeconfig. The
// server calls onWrite for each write, and never answers it.
func (h *host) serveNode(annotations string, onWrite func()) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		writes := r.Method != http.MethodGet
		if writes {
			_, _ = io.Copy(io.Discard, r.Body) // otherwise the context outlives the connection
			onWrite()
		}
		if writes || r.URL.Query().Has("watch") {
			<-r.Context().Done()
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/v1","items":[{"metadata":{"name":"ws-1","uid":"1",
"labels":{"5spot.finos.org/reclaim-agent":"enabled"},"annotations":{%s}}}]}`, annotations)
	}))
	h.t.Cleanup(server.Close)
	return h.config(fmt.Sprintf(`{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],"clusters":[{"name":"c","cluster":{"server":%q}}]}`, server.URL))
}

func TestReclaim_SignalsTheGuardWithoutServiceAndController(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	h := newHost(t)
	kubeconfig := h.serveNode(`"5spot.finos.org/reclaim-requested":"true","5spot.finos.org/reclaim-reason":"manual: lunch"`, func() {})
	record := filepath.Join(h.env.Root, "var/lib/5spot-host")
	require.NoError(t, os.MkdirAll(record, 0o700))
	for name, text := range map[string]string{"node": "1\n", "reclaim": ""} { // a file in place of the guard's pipe
		require.NoError(t, os.WriteFile(filepath.Join(record, name), []byte(text), 0o600))
	}

	require.Equal(t, ExitOK, h.run("reclaim", "lunch", "--node-name=ws-1", "--skip-host-id-check", "--kubeconfig", kubeconfig))
	require.Contains(t, h.out.String(), "Node ws-1: removal")
	signal, err := os.ReadFile(filepath.Join(record, "reclaim"))
	require.NoError(t, err)
	require.Equal(t, "manual: lunch\n", string(signal))
}
