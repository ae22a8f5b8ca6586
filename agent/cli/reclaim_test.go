package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReclaim_SignalsTheGuardWithoutServiceAndController(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds: not run with -short")
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("watch") {
			<-r.Context().Done()
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"kind":"PartialObjectMetadataList","apiVersion":"meta.k8s.io/v1","items":[{"metadata":{"name":"ws-1","uid":"1",
"labels":{"5spot.finos.org/reclaim-agent":"enabled"},
"annotations":{"5spot.finos.org/reclaim-requested":"true","5spot.finos.org/reclaim-reason":"manual: lunch"}}}]}`)
	}))
	defer server.Close()
	h := newHost(t)
	record := filepath.Join(h.env.Root, "var/lib/5spot-host")
	require.NoError(t, os.MkdirAll(record, 0o700))
	for name, text := range map[string]string{
		"node": "1\n", "reclaim": "", // a file in place of the guard's pipe
		"kubelet.conf": fmt.Sprintf(`{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"c"}}],"clusters":[{"name":"c","cluster":{"server":%q}}]}`, server.URL),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(record, name), []byte(text), 0o600))
	}

	require.Equal(t, ExitOK, h.run("reclaim", "lunch", "--node-name=ws-1", "--skip-host-id-check", "--kubeconfig", filepath.Join(record, "kubelet.conf")))
	require.Contains(t, h.out.String(), "Node ws-1: removal")
	signal, err := os.ReadFile(filepath.Join(record, "reclaim"))
	require.NoError(t, err)
	require.Equal(t, "manual: lunch\n", string(signal))
}
