package check

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

func TestLostInstaller_FailsOnlyIfAMachineHadItsAgent(t *testing.T) {
	const seen = "5spot.finos.org/agent-seen: "
	for name, tt := range map[string]struct {
		annotations string
		status      int
		fails       bool
	}{
		"the DaemonSet was deleted":  {seen + "cluster", http.StatusNotFound, true},
		"it exists":                  {seen + "cluster", http.StatusOK, false},
		"it may not be read":         {seen + "cluster", http.StatusForbidden, false},
		"there never was an agent":   {"", http.StatusNotFound, false},
		"it was installed by hand":   {seen + "host", http.StatusNotFound, false},
		"the machine needs no agent": {seen + "cluster, 5spot.finos.org/agent-check: 'off'", http.StatusNotFound, false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(tt.status)
			_, _ = w.Write([]byte("{}"))
		}))
		t.Cleanup(server.Close)
		api, err := kubernetes.NewForConfig(&rest.Config{Host: server.URL})
		require.NoError(t, err)
		sm := fromYAML[machine](t, "metadata: {annotations: {"+tt.annotations+"}}, spec: {killIfCommands: [idea]}")
		var report Report
		report.add("children", cluster{api: api, child: "lab"}.lostInstaller(t.Context(), []*machine{&sm})...)
		require.Equal(t, tt.fails, report.Level == Error, name)
	}
}

func TestNeedsInstaller_EndsWithTheOptOut(t *testing.T) {
	sm := fromYAML[machine](t, "metadata: {annotations: {5spot.finos.org/agent-seen: cluster}}")
	require.False(t, needsInstaller(&sm))
}
