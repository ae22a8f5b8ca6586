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

func TestIsolation_WarnsUnlessFilesAreHidden(t *testing.T) {
	const spec = `spec: {%s bootstrapSpec: {apiVersion: bootstrap.cluster.x-k8s.io/v1beta2, kind: K0sWorkerConfig, spec: {}},
  infrastructureSpec: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: RemoteMachine, spec: {%s: a}}}`
	for _, tt := range []struct{ field, remote, want string }{
		{"", "address", "ok "},
		{"hostPriority: Normal,", "address", "ok "},
		{"hostPriority: Normal,", "pool", "ok "},
		{"hostIsolation: Mounts,", "address", "warning .*set spec.hostIsolation"},
		{"hostIsolation: Files,", "address", "ok "},
		{"hostIsolation: Full,", "address", "ok "},
		{"hostIsolation: None,", "pool", "warning .*applies only to"},
		{"", "pool", "error .*set spec.hostIsolation to None"},
	} {
		sm := fromYAML[machine](t, fmt.Sprintf(spec, tt.field, tt.remote))
		require.Regexp(t, tt.want, fmt.Sprint(isolation(&sm)), "%+v", tt)
	}
}

func TestPodNetwork_ReportsAFailedReadBeforeTheFirstMachine(t *testing.T) {
	for status, want := range map[int]string{
		http.StatusForbidden:  "not checked: the kubeconfig of cluster lab has no permission to read DaemonSets",
		http.StatusBadGateway: "not checked: reading DaemonSets of cluster lab has failed",
	} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
			defer server.Close()
			api, err := kubernetes.NewForConfig(&rest.Config{Host: server.URL})
			require.NoError(t, err)
			found := (&Checker{}).podNetwork(t.Context(), cluster{api: api, child: "lab"}, nil)
			require.Len(t, found, 1)
			require.Equal(t, Warning, found[0].Level)
			require.Equal(t, want, found[0].Message)
		})
	}
}
