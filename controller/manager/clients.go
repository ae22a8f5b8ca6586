package manager

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/metrics"
)

// clients is the manager's client, whose writes of ScheduledMachines go through a second client with
// controller-runtime's read-your-writes consistency. That option does not suit the manager's own
// client: a stalled watch would block every read, also in an emergency, and each kind that is
// written would need an informer and the right to list it.
type clients struct {
	client.Client
	consistent client.Client
	// providers has the informers for schedule providers.
	providers cache.Cache
}

func newClients(mgr ctrl.Manager, counted *metrics.Metrics, o Options) (clients, error) {
	consistent, err := client.New(mgr.GetConfig(), client.Options{
		HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), Log: mgr.GetLogger(),
		Cache: &client.CacheOptions{Reader: mgr.GetCache(), EnableReadYourWritesConsistency: new(true)},
	})
	if err != nil {
		return clients{}, fmt.Errorf("creating the client for ScheduledMachines: %w", err)
	}
	providers, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient: mgr.GetHTTPClient(), Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(),
		DefaultNamespaces: watched(o.Namespace), DefaultTransform: cache.TransformStripManagedFields(),
		DefaultWatchErrorHandler: counted.WatchErrorHandler(),
	})
	if err != nil {
		return clients{}, fmt.Errorf("creating the cache for schedule providers: %w", err)
	}
	return clients{Client: mgr.GetClient(), consistent: consistent, providers: providers}, mgr.Add(providers)
}

func (c clients) Patch(ctx context.Context, object client.Object, patch client.Patch, opts ...client.PatchOption) error {
	if _, ok := object.(*v1beta1.ScheduledMachine); ok {
		return c.consistent.Patch(ctx, object, patch, opts...)
	}
	return c.Client.Patch(ctx, object, patch, opts...)
}

// Status is only used for ScheduledMachines.
func (c clients) Status() client.SubResourceWriter { return c.consistent.Status() }

const (
	// eventTimeout is how long the watch event of a write may take before the watch counts as stalled.
	// While a hundred machines are removed at once, a write and its event can take over a second.
	// Reads that bypass the cache would then slow down the removals.
	eventTimeout = 5 * time.Second
	// stalledInterval is how long reads then bypass the cache, so that not each of them waits.
	stalledInterval = 30 * time.Second
)

// latest reads an object that includes this process's writes: from the cache, or from the API server
// if the watch has stalled.
type latest struct {
	client.Reader
	consistent client.Reader
	stalled    atomic.Pointer[time.Time]
}

func (l *latest) Get(ctx context.Context, key client.ObjectKey, object client.Object, opts ...client.GetOption) error {
	if since := l.stalled.Load(); since == nil || time.Since(*since) >= stalledInterval {
		limited, cancel := context.WithTimeout(ctx, eventTimeout)
		defer cancel()
		if err := l.consistent.Get(limited, key, object, opts...); !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		l.stalled.Store(new(time.Now()))
	}
	return l.Reader.Get(ctx, key, object, opts...)
}
