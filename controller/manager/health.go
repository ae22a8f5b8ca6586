package manager

import (
	"context"
	"errors"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// stuckTimeout is longer than any reconcile takes, even if all its API calls time out.
const stuckTimeout = 2 * time.Minute

// syncTimeout is how long a readiness probe waits for the informer caches.
const syncTimeout = 500 * time.Millisecond

// addHealth adds the health checks. A replica is ready when its informer caches for the management
// cluster are synced, so that it can take over. Leadership and child clusters do not matter. It is
// alive while no reconcile is stuck.
func addHealth(mgr ctrl.Manager, m *metrics.Metrics) error {
	for _, object := range []client.Object{&v1beta1.ScheduledMachine{}, capi.EmptyMachine(), capi.EmptyCluster(), &corev1.Secret{}} {
		// Without an informer that exists before the start, empty caches would count as synced.
		if _, err := mgr.GetCache().GetInformer(context.Background(), object, cache.BlockUntilSynced(false)); err != nil {
			return err
		}
	}
	return errors.Join(
		mgr.AddReadyzCheck("caches", func(request *http.Request) error {
			ctx, cancel := context.WithTimeout(request.Context(), syncTimeout)
			defer cancel()
			if !mgr.GetCache().WaitForCacheSync(ctx) {
				return errors.New("the informer caches are not synced yet")
			}
			return nil
		}),
		mgr.AddHealthzCheck("reconciles", func(*http.Request) error { return m.Stuck(stuckTimeout) }),
	)
}
