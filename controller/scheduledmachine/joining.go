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
	"5spot.finos.org/node-reclaim/controller/k0smotron"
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

// followCorrection deletes a Machine that has never had a Node if the spec of its join has changed,
// so that it is created again. A Node that Cluster API has not mapped yet counts, too.
func (r *Reconciler) followCorrection(ctx context.Context, s *scope) (wait, error) {
	made, known := s.machine.GetAnnotations()[v1alpha1.JoinSpecAnnotation]
	if !known || made == k0smotron.JoinSpec(s.sm) || !k0smotron.GetsJoinCheck(s.sm) ||
		!mayJoin(s.condition(v1alpha1.ConditionTemplatesValid).reason) || !s.replaceable(ctx) || s.mayHaveNode(ctx) {
		return wait{}, nil
	}
	if away, err := r.probeHost(ctx, s); err != nil || away.message != "" {
		return wait{until: away.until}, err
	}
	ctrl.LoggerFrom(ctx).Info("Creating the Machine again, because the spec has changed before its host has joined")
	return wait{message: "The spec has changed, so the Machine is created again"}, capi.DeleteMachine(ctx, r.Client, r.Version, key(s.sm), s.machine.GetUID())
}

// mayHaveNode reports whether a Node of a Machine without a nodeRef may exist, as after a restore.
// With useSystemHostname its name is unknown, so that is assumed of every host that is set up.
func (s *scope) mayHaveNode(ctx context.Context) bool {
	if k0smotron.KeepsHostname(s.sm, s.machine) {
		provisioned, _ := capi.InfrastructureReady(s.machine)
		id, _, _ := unstructured.NestedString(s.machine.Object, "spec", "providerID")
		return provisioned || id != ""
	}
	node, err := s.child.Node(ctx, s.machine.GetName())
	return node != nil || err != nil
}

// followJoin reads how the join goes, and frees its place in the join queue when it is over.
func (r *Reconciler) followJoin(ctx context.Context, s *scope) (wait, error) {
	if provisioned, _ := capi.InfrastructureReady(s.machine); provisioned {
		r.Joins.end(key(s.sm)) // the provider's worker is free before the Node registers
	}
	if !k0smotron.GetsJoinCheck(s.sm) || !capi.BootstrapDataReady(s.machine) {
		return wait{}, nil
	}
	object, err := capi.GetInfrastructure(ctx, r.Live, s.sm, s.machine)
	if err != nil || object == nil {
		return wait{}, err
	}
	if failure := k0smotron.FailureMessage(object); failure != "" {
		r.Joins.end(key(s.sm))
		return r.handleFailedJoin(ctx, s, object, failure)
	}
	if _, counted := r.Joins.state(key(s.sm)); counted {
		return wait{until: s.after(setupCheckInterval)}, nil
	}
	return wait{until: s.after(joinCheckInterval)}, nil
}

// handleFailedJoin requests another attempt, or deletes a Machine that cannot join any more, so that
// it is created again. failure is the message of the last attempt. It waits for a host that refuses,
// because such a Machine is not broken.
func (r *Reconciler) handleFailedJoin(ctx context.Context, s *scope, object *unstructured.Unstructured, failure string) (wait, error) {
	result := wait{until: s.after(joinCheckInterval)}
	if away, err := r.probeHost(ctx, s); err != nil || away.message != "" {
		return result, err // the host was switched off before it joined
	}
	if reason, refused := k0smotron.JoinRefusal(failure); refused {
		result.reason, result.message = v1alpha1.ReasonHostRefuses, refusalMessage(reason)
		s.programRuns = reason == k0smotron.ProgramRuns
	} else {
		s.joinFailure = k0smotron.ExplainFailure(failure)
	}
	if !s.host.Answers || s.machineAge() > tokenLimit || k0smotron.JoinCheckOutdated(s.sm, s.machine) {
		ctrl.LoggerFrom(ctx).Info("Creating the Machine again, because its host is given up, its join token expires, or spec.killIfCommands has changed")
		return result, capi.DeleteMachine(ctx, r.Client, r.Version, key(s.sm), s.machine.GetUID())
	}
	return result, r.retryJoin(ctx, s, object)
}

func refusalMessage(reason k0smotron.JoinRefusalReason) string {
	switch reason {
	case k0smotron.ProgramRuns:
		return "A program of spec.killIfCommands runs on the host. The machine joins when it is closed"
	case k0smotron.KeptByOwner:
		return "The owner has created /etc/5spot/keep on the host. The machine joins when that file is deleted"
	case k0smotron.HostNotWritable:
		return "The host cannot be checked: the SSH user may not write to it, or its file system is read-only. " +
			"A user other than root needs useSudo in spec.infrastructureSpec.spec, and sudo without a password. Try: ssh USER@ADDRESS sudo -n true"
	}
	return "The host cannot be checked before it joins, is not suitable, or runs on battery. On the host, the cause is in: journalctl -t 5spot-join"
}

// retryJoin changes an annotation of the infrastructure object, so that k0smotron reconciles it and
// tries to join the host again.
func (r *Reconciler) retryJoin(ctx context.Context, s *scope, object *unstructured.Unstructured) error {
	last, err := time.Parse(time.RFC3339, object.GetAnnotations()[v1alpha1.JoinAttemptAnnotation])
	if err == nil && s.now.Sub(last) < joinRetryInterval || !r.Joins.mayRetry(s.now) {
		return nil
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%q}}}`, object.GetUID(), v1alpha1.JoinAttemptAnnotation, s.now.UTC().Format(time.RFC3339))
	if err := r.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("requesting another join attempt of %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}
