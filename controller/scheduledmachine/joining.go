package scheduledmachine

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

const (
	// joinCheckInterval is the interval at which a joining host is checked. Its infrastructure object
	// is not watched.
	joinCheckInterval = 30 * time.Second
	// joinRetryInterval is the interval between join attempts of a host that has refused. k0smotron's
	// own backoff grows to 17 minutes.
	joinRetryInterval = 2 * time.Minute
	// setupCheckInterval is joinCheckInterval for a host that others wait for, and that may refuse.
	// It ends when each check begins to probe the host.
	setupCheckInterval = 5 * time.Second
)

// followJoin keeps the place in the join queue while the provider sets the host up, and retries a join
// that has failed. It waits for a host that refuses.
func (r *Reconciler) followJoin(ctx context.Context, s *scope) (wait, error) {
	if s.joinFailure() != "" {
		return r.handleFailedJoin(ctx, s)
	}
	provisioned, _ := capi.InfrastructureReady(s.machine)
	result := wait{inJoinQueue: !provisioned} // the provider's worker is free before the Node registers
	if !k0smotron.GetsJoinCheck(s.sm) || !capi.BootstrapDataReady(s.machine) {
		return result, nil
	}
	result.until = s.after(joinCheckInterval)
	if _, counted := r.Joins.state(key(s.sm)); counted && !provisioned && s.hasJustBegun() {
		result.until = s.after(setupCheckInterval)
	}
	return result, nil
}

func (r *Reconciler) handleFailedJoin(ctx context.Context, s *scope) (wait, error) {
	result := wait{until: s.after(joinCheckInterval)}
	if !s.host.Answers {
		return result, nil // the host was switched off before it joined
	}
	if reason, refused := k0smotron.JoinRefusal(s.joinFailure()); refused {
		result.reason, result.message, result.explained = v1beta1.ReasonHostRefuses, k0smotron.ExplainRefusal(s.sm, reason), !reason.NeedsPerson()
	}
	if s.unprotected != nil {
		return result, nil // this Machine may also lack the isolation of the spec
	}
	return result, r.retryJoin(ctx, s, s.infrastructure)
}

// retryJoin changes an annotation of the infrastructure object, so that k0smotron reconciles it and
// tries to join the host again.
func (r *Reconciler) retryJoin(ctx context.Context, s *scope, object *unstructured.Unstructured) error {
	last, err := time.Parse(time.RFC3339, object.GetAnnotations()[v1beta1.JoinAttemptAnnotation])
	recent := err == nil && s.now.Sub(last) < joinRetryInterval
	woken := wakeRecord(&s.sm.Status).Attempts > 0 // it could fall asleep again while others go first
	if hasTurn := !recent && r.Joins.mayRetry(s.now); !hasTurn && !woken {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, object.GetUID(), v1beta1.JoinAttemptAnnotation, s.now.UTC().Format(time.RFC3339))
	if err := r.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("requesting another join attempt of %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}
