package scheduledmachine

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/queueing"
)

const (
	// joinCheckInterval is the interval at which a joining host is checked. Its infrastructure object
	// is not watched.
	joinCheckInterval = 30 * time.Second
	// joinRetryInterval is the interval between join attempts of a host that has refused. k0smotron's
	// own backoff grows to 17 minutes.
	joinRetryInterval = 2 * time.Minute
	// tokenLimit is how long the join token in the bootstrap data is used. It expires after 24 hours.
	tokenLimit = 23 * time.Hour
	// setupCheckInterval is joinCheckInterval for a host that others wait for, and that may refuse.
	setupCheckInterval = 5 * time.Second
)

// reconcileJoin reports why a host does not join, and requests another attempt.
func (r *Reconciler) reconcileJoin(ctx context.Context, s *scope) error {
	if s.machine == nil && s.wanted() && !s.paused() {
		return nil // not created yet, or not in the cache yet
	}
	if !s.joining() {
		r.Joins.end(key(s.sm))
		return nil
	}
	if provisioned, _ := capi.InfrastructureReady(s.machine); provisioned {
		r.Joins.end(key(s.sm)) // the provider's worker is free before the Node registers
	}
	if !capi.AsksHost(s.sm) || !capi.BootstrapDataReady(s.machine) {
		return nil
	}
	object, err := r.readInfrastructure(ctx, s)
	if err != nil || object == nil {
		return err
	}
	s.requeueAfter(joinCheckInterval)
	failure := capi.FailureMessage(object)
	if failure == "" {
		if _, counted := r.Joins.state(key(s.sm)); counted {
			s.requeueAfter(setupCheckInterval)
		}
		return nil
	}
	r.Joins.end(key(s.sm))
	return r.reconcileFailedJoin(ctx, s, object, failure)
}

// reconcileFailedJoin requests another attempt, or deletes a Machine that cannot join any more. The
// next reconcile then creates it again. failure is the message of the last attempt.
func (r *Reconciler) reconcileFailedJoin(ctx context.Context, s *scope, object *unstructured.Unstructured, failure string) error {
	if ok, err := r.mayProceed(ctx, s); err != nil || !ok {
		return err // the host was switched off before it joined
	}
	if reason, refused := capi.JoinRefusal(failure); refused {
		s.refusal = refusalMessage(reason)
	}
	if !s.answers || s.now.Sub(s.machine.GetCreationTimestamp().Time) > tokenLimit || capi.JoinCheckOutdated(s.sm, s.machine) {
		ctrl.LoggerFrom(ctx).Info("Creating the Machine again, because its host is given up, its join token expires, or spec.killIfCommands has changed")
		return capi.DeleteMachine(ctx, r.Client, r.Version, key(s.sm), s.machine.GetUID())
	}
	return r.retryJoin(ctx, s, object)
}

// joining reports whether the Machine exists and its Node has not registered yet.
func (s *scope) joining() bool {
	if s.machine == nil || s.paused() || !s.wanted() || s.machine.GetDeletionTimestamp() != nil {
		return false
	}
	_, joined := capi.NodeRef(s.machine)
	return !joined
}

func refusalMessage(reason capi.JoinRefusalReason) string {
	switch reason {
	case capi.ProgramRuns:
		return "A program of spec.killIfCommands runs on the host. The machine joins when it is closed"
	case capi.KeptByOwner:
		return "The owner has created /etc/5spot/keep on the host. The machine joins when that file is deleted"
	case capi.HostNotWritable:
		return "The host cannot be checked: its file system is read-only, or the SSH user may not write to it. The machine joins when that is corrected"
	}
	return "The host cannot be checked before it joins. On the host, the cause is in: journalctl -t 5spot-join"
}

// retryJoin changes an annotation of the infrastructure object, so that k0smotron reconciles it and
// tries to join the host again.
func (r *Reconciler) retryJoin(ctx context.Context, s *scope, object *unstructured.Unstructured) error {
	last, err := time.Parse(time.RFC3339, object.GetAnnotations()[v1alpha1.JoinAttemptAnnotation])
	if err == nil && s.now.Sub(last) < joinRetryInterval {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, object.GetUID(), v1alpha1.JoinAttemptAnnotation, s.now.UTC().Format(time.RFC3339))
	if err := r.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("requesting another join attempt of %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}

// readInfrastructure returns the Machine's infrastructure object from the API server, or nil.
func (r *Reconciler) readInfrastructure(ctx context.Context, s *scope) (*unstructured.Unstructured, error) {
	object, err := capi.InfrastructureOf(s.sm, s.machine)
	if err != nil {
		return nil, nil //nolint:nilerr // creating it has reported the error
	}
	return capi.GetOwned(ctx, r.Live, s.sm, s.machine, object)
}

// takeTurn reports whether the host may join now. Otherwise it waits for its turn.
func (r *Reconciler) takeTurn(s *scope) bool {
	if r.Joins.begin(key(s.sm), queueing.PriorityOf(s.sm), s.now) {
		return true
	}
	s.leaving = "Waiting for other hosts to join first (--max-joins)"
	s.requeueAfter(joinTurnInterval)
	return false
}
