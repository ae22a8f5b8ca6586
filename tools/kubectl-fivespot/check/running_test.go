package check

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

func TestFaultOf_IgnoresPodsThatStartOrHaveEnded(t *testing.T) {
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	const (
		young = "conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-12-17T11:56:00Z'}], "
		old   = "conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-12-17T11:54:00Z'}], "
		ready = "conditions: [{type: Ready, status: 'True', lastTransitionTime: '2026-12-17T11:00:00Z'}], "
	)
	for status, want := range map[string]string{
		young + "containerStatuses: [{name: a, state: {waiting: {reason: ContainerCreating}}}]": "",
		young + "containerStatuses: [{name: a, restartCount: 1, state: {running: {}}}]":         "",
		ready + "containerStatuses: [{name: a, ready: true, restartCount: 9}]":                  "",
		old + "phase: Succeeded": "",
		old + "phase: Failed":    "",
		old + "containerStatuses: [{name: a, state: {waiting: {reason: ContainerCreating}}}]":      "a not ready after 5 minutes",
		young + "containerStatuses: [{name: a, restartCount: 3, state: {running: {}}}]":            "a CrashLoopBackOff",
		young + "initContainerStatuses: [{name: b, state: {waiting: {reason: ImagePullBackOff}}}]": "b ImagePullBackOff",
		young + "containerStatuses: [{name: 'a; id', state: {waiting: {reason: '$(id)'}}}]":        "UNKNOWN UNKNOWN",
	} {
		pod := fromYAML[corev1.Pod](t, "spec: {containers: [{name: a}]}, status: {"+status+"}")
		f, found := faultOf(&pod, now)
		require.Equal(t, want != "", found, status)
		require.Equal(t, want, strings.TrimSpace(f.container+" "+f.reason), status)
	}
}

func TestWhyNoneIsReady_NamesAnOutOfMemoryKill(t *testing.T) {
	const killed, failed = "{terminated: {reason: OOMKilled}}", "{terminated: {reason: Error}}"
	const outOfMemory, crash = "OOMKilled: kubectl -n n describe pod p", "CrashLoopBackOff: kubectl -n n logs -p p -c a"
	for status, want := range map[string]string{
		"state: {waiting: {reason: CrashLoopBackOff}}, lastState: " + killed: outOfMemory,
		"state: {waiting: {reason: CrashLoopBackOff}}, lastState: " + failed: crash,
		"state: {waiting: {reason: ImagePullBackOff}}, lastState: " + killed: "ImagePullBackOff: kubectl -n n describe pod p",
		"restartCount: 3, state: {running: {}}, lastState: " + killed:        outOfMemory,
		"restartCount: 3, state: " + killed + ", lastState: " + failed:       outOfMemory,
		"restartCount: 3, state: " + failed + ", lastState: " + killed:       crash,
		"restartCount: 1, state: {running: {}}, lastState: " + killed:        ": ",
	} {
		pod := fromYAML[corev1.Pod](t, "metadata: {namespace: 'n', name: p}, status: {containerStatuses: [{name: a, "+status+"}]}")
		cause, next := whyNoneIsReady([]corev1.Pod{pod}, time.Time{})
		require.Equal(t, want, cause+": "+next, status)
	}
}

// A real API server only calls an API available if a pod answers for it.
func TestAggregatedAPIs_WarnBeforeTheLentNodesLeave(t *testing.T) {
	const available = `{"metadata": {"name": "v1.%s.example.org"}, "spec": {"service": {"namespace": "apis", "name": "%[1]s"}},
		"status": {"conditions": [{"type": "Available", "status": "True"}]}}`
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch query := r.URL.Query(); {
		case strings.HasSuffix(r.URL.Path, "/apiservices") && query.Get("continue") == "":
			fmt.Fprintf(w, `{"metadata": {"continue": "2"}, "items": [`+available+`]}`, "server")
		case strings.HasSuffix(r.URL.Path, "/apiservices"):
			fmt.Fprintf(w, `{"items": [`+available+`]}`, "ws-1")
		case strings.HasSuffix(r.URL.Path, "/endpointslices"):
			_, node, _ := strings.Cut(query.Get("labelSelector"), "=")
			fmt.Fprintf(w, `{"items": [{"endpoints": [{"nodeName": %q}]}]}`, node)
		default:
			fmt.Fprint(w, "{}")
		}
	}))
	defer server.Close()
	api, err := kubernetes.NewForConfig(&rest.Config{Host: server.URL})
	require.NoError(t, err)
	found := cluster{api: api, child: "lab", lent: []string{"ws-1"}}.aggregatedAPIs(t.Context())
	require.Len(t, found, 1)
	require.Contains(t, found[0].Message, "the API v1.ws-1.example.org has no pod outside lent Nodes")
}

func TestManagers_ReportOneDeploymentOnce(t *testing.T) {
	all := fromYAML[appsv1.Deployment](t, "metadata: {labels: {cluster.x-k8s.io/provider: k0sproject-k0smotron}}, spec: {replicas: 0}")
	var found []Finding
	for _, m := range managers()[1:] {
		found = append(found, (&Checker{}).manager(t.Context(), m, []appsv1.Deployment{all})...)
	}
	var report Report
	report.add("managers", found...)
	require.Len(t, report.Findings, 1)
	require.Equal(t, Error, report.Level)
}

func TestDNS_WaitsForTheFirstNodeToTakePods(t *testing.T) {
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	armed := func(at string) *machine {
		return new(fromYAML[machine](t, "status: {nodeRef: {name: a}, conditions: [{type: AgentReady, lastTransitionTime: '2026-12-17T"+at+"Z'}]}"))
	}
	require.True(t, allHaveJustJoined([]*machine{armed("11:59:50"), {}}, now))
	require.False(t, allHaveJustJoined([]*machine{armed("11:59:50"), armed("11:58:00")}, now))
	require.False(t, allHaveJustJoined([]*machine{{}}, now))
}
