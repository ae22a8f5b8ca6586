package agentconfig

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/events"
)

// errStale is returned if the informer cache does not have the latest ScheduledMachine yet.
var errStale = errors.New("the informer cache has an older object")

// report sets condition AgentReady of the ScheduledMachines. retry is true when one
// has to be read again.
func (r *Reconciler) report(ctx context.Context, all []desired, seen *observed, unreachable error) (retry bool, err error) {
	var errs []error
	for _, d := range all {
		err := r.condition(ctx, d, seen, unreachable)
		if apierrors.IsConflict(err) {
			// The watch that feeds the cache may have stalled.
			live := &v1beta1.ScheduledMachine{}
			if err = r.Live.Get(ctx, client.ObjectKeyFromObject(d.sm), live); err == nil {
				err = r.conditionOf(ctx, live, d, seen, unreachable)
			}
		}
		again := errors.Is(err, errStale) || apierrors.IsConflict(err)
		retry = retry || again
		if err != nil && !again && !apierrors.IsNotFound(err) {
			errs = append(errs, fmt.Errorf("storing the agent's state in %s: %w", client.ObjectKeyFromObject(d.sm), err))
		}
	}
	return retry, errors.Join(errs...)
}

// same compares conditions without lastTransitionTime.
func same(before, condition *metav1.Condition) bool {
	if before == nil || condition == nil {
		return before == condition
	}
	is := *condition
	is.LastTransitionTime = before.LastTransitionTime
	return is == *before
}

// conditionOf is condition for a newer ScheduledMachine. If its spec has changed, the configuration of
// the agent is outdated, and the next pass sets the condition.
func (r *Reconciler) conditionOf(ctx context.Context, latest *v1beta1.ScheduledMachine, d desired, seen *observed, unreachable error) error {
	changed := latest.Generation != d.sm.Generation || latest.UID != d.sm.UID
	if changed && !beingRemoved(latest) {
		return errStale
	}
	d.sm = latest
	return r.condition(ctx, d, seen, unreachable)
}

// latest returns the current ScheduledMachine. The pass may have written to the child cluster for
// seconds since it listed the ScheduledMachines, and a removal may have begun meanwhile.
func (r *Reconciler) latest(ctx context.Context, listed *v1beta1.ScheduledMachine) (*v1beta1.ScheduledMachine, error) {
	cached := &v1beta1.ScheduledMachine{}
	if err := r.Latest.Get(ctx, client.ObjectKeyFromObject(listed), cached); err != nil {
		return nil, err
	}
	if order, err := resourceversion.CompareResourceVersion(cached.ResourceVersion, listed.ResourceVersion); err == nil && order > 0 {
		listed = cached
	}
	return listed, nil
}

// condition patches the conditions alone. The patch carries the resourceVersion, because a list in
// a merge patch replaces the whole list.
func (r *Reconciler) condition(ctx context.Context, d desired, seen *observed, unreachable error) error {
	if beingRemoved(d.sm) {
		return nil // package emergency writes this status until the removal is complete
	}
	before := meta.FindStatusCondition(d.sm.Status.Conditions, v1beta1.ConditionAgentReady)
	condition := d.agentReady(seen, unreachable, before)
	if same(before, condition) {
		return nil
	}
	latest, err := r.latest(ctx, d.sm)
	if err != nil {
		return err
	}
	if latest != d.sm {
		return r.conditionOf(ctx, latest, d, seen, unreachable)
	}
	changed := d.sm.DeepCopy()
	if condition != nil {
		meta.SetStatusCondition(&changed.Status.Conditions, *condition)
	} else {
		meta.RemoveStatusCondition(&changed.Status.Conditions, v1beta1.ConditionAgentReady)
	}
	if err := r.Client.Status().Patch(ctx, changed, client.MergeFromWithOptions(d.sm, client.MergeFromWithOptimisticLock{})); err != nil {
		return err
	}
	events.AlreadyRunning(r.Events, d.sm, before, condition)
	return nil
}
