package cluster

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
)

func TestFirstAnswering_SkipsServersThatAreDownOrOfAnotherCluster(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		assert.Empty(t, r.Header.Get("Authorization"))
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	const down = "https://127.0.0.1:1"
	config := &rest.Config{BearerToken: "secret"}
	require.Equal(t, down, FirstAnswering(t.Context(), config, []string{down, server.URL}), "the certificate is not of this CA")

	config.CAData = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	require.Equal(t, server.URL, FirstAnswering(t.Context(), config, []string{down, "https://%", server.URL}))
}
