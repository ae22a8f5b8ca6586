package metrics

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// Reconciler wraps a reconciler to count its errors and to find stuck reconciles.
func (m *Metrics) Reconciler(controller string, inner reconcile.Reconciler) reconcile.Reconciler {
	m.zeroErrors(controller)
	return reconcile.Func(func(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
		defer m.running.begin()()
		result, err := inner.Reconcile(ctx, request)
		if err != nil {
			m.errors.WithLabelValues(controller, kindOf(err)).Inc()
		}
		return result, err
	})
}

// WatchErrorHandler returns a handler that logs and counts the failed lists and watches of informers.
// An informer that is denied them delivers no events, so no reconcile runs that could fail.
func (m *Metrics) WatchErrorHandler() toolscache.WatchErrorHandlerWithContext {
	const controller = "informers"
	m.zeroErrors(controller)
	return func(ctx context.Context, reflector *toolscache.Reflector, err error) {
		m.errors.WithLabelValues(controller, kindOf(err)).Inc()
		toolscache.DefaultWatchErrorHandler(ctx, reflector, err)
	}
}

func (m *Metrics) zeroErrors(controller string) {
	for _, kind := range []string{"conflict", "permission", "invalid", "timeout", "unreachable", "other"} {
		m.errors.WithLabelValues(controller, kind)
	}
}

// kindOf returns the kind of an error, for example conflict or timeout.
func kindOf(err error) string {
	switch {
	case apierrors.IsConflict(err):
		return "conflict"
	case apierrors.IsForbidden(err), apierrors.IsUnauthorized(err):
		return "permission"
	case apierrors.IsInvalid(err), apierrors.IsBadRequest(err):
		return "invalid"
	case errors.Is(err, context.DeadlineExceeded), apierrors.IsTimeout(err), apierrors.IsServerTimeout(err), utilnet.IsTimeout(err):
		return "timeout"
	case utilnet.IsConnectionRefused(err), utilnet.IsConnectionReset(err), utilnet.IsHTTP2ConnectionLost(err), apierrors.IsServiceUnavailable(err):
		return "unreachable"
	}
	return "other"
}

// Stuck returns an error if a reconcile has been running for longer than limit. All API calls have
// shorter timeouts, so such a reconcile never ends, and its machine is not reconciled until the
// process restarts.
func (m *Metrics) Stuck(limit time.Duration) error {
	if lasted := m.running.longest(); lasted > limit {
		return fmt.Errorf("a reconcile has been running for %s", lasted.Round(time.Second))
	}
	return nil
}

// running has the start times of the reconciles in progress.
type running struct {
	now func() time.Time

	mu    sync.Mutex
	next  int64
	since map[int64]time.Time
}

func (r *running) begin() (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := r.next
	r.next++
	r.since[id] = r.now()
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.since, id)
	}
}

func (r *running) longest() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	var longest time.Duration
	for _, since := range r.since {
		longest = max(longest, r.now().Sub(since))
	}
	return longest
}
