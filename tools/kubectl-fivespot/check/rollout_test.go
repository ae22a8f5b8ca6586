package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// A real API server does not let a test choose the age of a pod.
func TestPodFault_PrefersTheNewestPod(t *testing.T) {
	const pod = `{"metadata": {"name": %q, "creationTimestamp": "%d-01-01T00:00:00Z"},
		"status": {"containerStatuses": [{"name": "controller", "state": {"waiting": {"reason": %q}}}]}}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"items": [`+pod+`, `+pod+`]}`, "a", 2025, "CrashLoopBackOff", "b", 2026, "ImagePullBackOff")
	}))
	defer server.Close()
	api, err := kubernetes.NewForConfig(&rest.Config{Host: server.URL})
	require.NoError(t, err)
	cause, _ := (&Checker{API: api}).podFault(t.Context(), &appsv1.Deployment{})
	require.Equal(t, "ImagePullBackOff", cause)
}

func TestPlainLine_ShortensALongText(t *testing.T) {
	require.Equal(t, strings.Repeat("ä", causeLimit), plainLine(strings.Repeat("ä", 2*causeLimit)))
}
