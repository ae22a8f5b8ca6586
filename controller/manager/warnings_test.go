package manager

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"github.com/stretchr/testify/require"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

const notice = "infrastructure.cluster.x-k8s.io/v1beta1 RemoteMachine is deprecated; use v1beta2"

func withLog(ctx context.Context, lines *strings.Builder) context.Context {
	return logr.NewContext(ctx, funcr.New(func(_, line string) { fmt.Fprintln(lines, line) }, funcr.Options{}))
}

func TestClientConfig_LogsOnlyDeprecationNoticesOnce(t *testing.T) {
	want := map[string]int{notice: 1, "DEPRECATED: use another field": 1, "unknown field spec.deprecated": 3, "would violate a policy": 3}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for message := range want {
			w.Header().Add("Warning", fmt.Sprintf("299 - %q", message))
		}
	}))
	defer server.Close()
	config := clientConfig(&rest.Config{Host: server.URL})
	var lines strings.Builder
	for range 3 {
		clients, err := kubernetes.NewForConfig(config)
		require.NoError(t, err)
		require.NoError(t, clients.CoreV1().RESTClient().Get().Do(withLog(t.Context(), &lines)).Error())
	}
	for message, count := range want {
		require.Equal(t, count, strings.Count(lines.String(), message), message)
	}
}

func TestWarningLogger_RemembersOnlyRecentNotices(t *testing.T) {
	var lines strings.Builder
	w, ctx := newWarningLogger(), withLog(t.Context(), &lines)
	for i := range 10 * noticeLimit {
		w.HandleWarningHeaderWithContext(ctx, 299, "-", notice)
		w.HandleWarningHeaderWithContext(ctx, 299, "-", fmt.Sprintf("the value %d is deprecated", i))
	}
	require.Equal(t, noticeLimit, w.logged.Len())
	require.Equal(t, 1, strings.Count(lines.String(), notice))
}
