package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// The tests of the manual can only verify a section that a message names.
func TestKubernetesVersion_NamesTheSectionForAnOldOne(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"gitVersion":"v1.29.9"}`) }))
	defer server.Close()
	found, err := kubernetesVersion(t.Context(), kubernetes.NewForConfigOrDie(&rest.Config{Host: server.URL}))
	require.NoError(t, err)
	require.Regexp(t, `warning .*not supported.*docs/guides/versions\.md#\w`, fmt.Sprint(found))
}
