package cluster

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
)

// The status of a DaemonSet changes with every pod that becomes ready.
func TestCluster_IgnoresTheDaemonSetsStatus(t *testing.T) {
	c := &Cluster{opts: Options{Clock: clock.RealClock{}}, view: View{DaemonSet: DaemonSet{Presence: Present, UID: "u", Generation: 3}}}
	deleted := metav1.Now()
	for _, row := range []struct {
		name string
		meta metav1.ObjectMeta
		gone bool
		read bool
	}{
		{name: "status", meta: metav1.ObjectMeta{UID: "u", Generation: 3, ResourceVersion: "9"}},
		{name: "spec", meta: metav1.ObjectMeta{UID: "u", Generation: 4}, read: true},
		{name: "deleted", meta: metav1.ObjectMeta{UID: "u", Generation: 3, DeletionTimestamp: &deleted}, read: true},
		{name: "another one", meta: metav1.ObjectMeta{UID: "v", Generation: 3}, read: true},
		{name: "gone", meta: metav1.ObjectMeta{UID: "u", Generation: 3}, gone: true, read: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.Equal(t, row.read, c.sawDaemonSet(&metav1.PartialObjectMetadata{ObjectMeta: row.meta}, row.gone))
		})
	}
}

// endedWatches accepts each watch and ends it immediately, like a proxy or an API server that is
// shutting down.
type endedWatches struct{ metadata.ResourceInterface }

func (endedWatches) Watch(context.Context, metav1.ListOptions) (watch.Interface, error) {
	return watch.NewEmptyWatch(), nil
}

func TestCluster_BacksOffIfWatchesEndImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
		defer cancel()
		watches := 0
		watched{api: endedWatches{}}.run(ctx, clock.RealClock{}, func() {
			watches++
			require.LessOrEqual(t, watches, 9, "each pause is twice the last")
		})
		require.Greater(t, watches, 5)
	})
}

func TestCluster_IgnoresA404OfAProxy(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	c, err := Connect(Options{Config: &rest.Config{Host: server.URL}, NodeName: "ws-1", Namespace: "n", DaemonSet: "d", Clock: clock.RealClock{}})
	require.NoError(t, err)
	v := c.Read(t.Context())
	require.ErrorContains(t, v.Fault, "could not find the requested resource")
	require.Equal(t, Unknown, v.Node.Presence)
	require.Equal(t, Unknown, v.DaemonSet.Presence)
}
