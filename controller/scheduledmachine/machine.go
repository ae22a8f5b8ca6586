package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
	"5spot.finos.org/node-reclaim/controller/capi"
)

// deletionCheckInterval is the requeue interval while an object of the previous Machine is being
// deleted. Those objects are not watched.
const deletionCheckInterval = 5 * time.Second

// reconcileMachine creates, keeps or removes the Machine.
func (r *Reconciler) reconcileMachine(ctx context.Context, s *scope) error {
	switch {
	case s.machine != nil && s.sm.Spec.KillSwitch:
		s.finished = true // package emergency removes the machine and writes the status
		return nil
	case s.machine != nil && s.machine.GetDeletionTimestamp() != nil:
		return r.awaitMachine(ctx, s)
	case s.deleting() && s.machine == nil:
		return r.finalize(ctx, s)
	case s.fault != nil && !s.deleting() && s.enabled():
		return nil // keep the Machine until the Fault is corrected
	case s.paused():
		s.awaitResume()
		return nil
	case s.machine != nil && !s.wanted():
		return r.shutDown(ctx, s)
	case s.machine != nil:
		return r.cancelShutdown(ctx, s)
	case s.wanted():
		return r.create(ctx, s)
	}
	return nil
}

// wanted reports whether the machine should be in its cluster now.
func (s *scope) wanted() bool { return s.due() && !s.clusterLeaves() && !s.replacing() }

// due reports whether the spec and status want the machine in its cluster now.
func (s *scope) due() bool {
	return !s.deleting() && s.sm.Status.InSchedule && s.enabled() && !s.sm.Spec.KillSwitch && !s.sm.Status.Reclaim.Holds()
}

// create creates the bootstrap, infrastructure and Machine objects. After an interruption, the next
// reconcile creates those that are missing.
func (r *Reconciler) create(ctx context.Context, s *scope) error {
	if s.cluster == nil {
		return nil // Cluster API could not delete a Machine without its Cluster
	}
	if s.backingOff() {
		s.leaving = s.condition(v1alpha1.ConditionReplacement).message
		return nil
	}
	if waits, _ := r.Joins.state(key(s.sm)); waits && !r.takeTurn(s) {
		return nil // without a request or a probe, because hundreds may wait
	}
	if taken, err := capi.GetMachine(ctx, r.Live, r.Version, key(s.sm)); err != nil || taken != nil {
		return err // the Machine is not in the cache yet
	}
	before := s.sm.Status.LastScheduledTime
	err := r.createOnFreeHost(ctx, s)
	if _, counted := r.Joins.state(key(s.sm)); counted && s.sm.Status.LastScheduledTime == before {
		r.Joins.end(key(s.sm)) // no Machine was created
	}
	return err
}

// createOnFreeHost creates the objects if the host answers, is not in use, and has its turn.
func (r *Reconciler) createOnFreeHost(ctx context.Context, s *scope) error {
	if ok, err := r.mayProceed(ctx, s); err != nil || !ok {
		return err
	}
	if address := addressOf(s.sm); address != "" {
		if _, busy := r.creating.LoadOrStore(address, true); busy {
			s.addressInUse = s.condition(v1alpha1.ConditionAddressInUse).message
			s.requeueAfter(time.Second)
			return nil
		}
		defer r.creating.Delete(address)
		if free, err := r.addressIsFree(ctx, s, address); err != nil || !free {
			return err
		}
	}
	if same, err := r.isUnchanged(ctx, s); err != nil || !same || !r.takeTurn(s) {
		return err
	}
	return r.createObjects(ctx, s)
}

// isUnchanged reports whether the API server has the same ScheduledMachine that this reconcile
// decided on. If not, its watch event triggers the next reconcile.
func (r *Reconciler) isUnchanged(ctx context.Context, s *scope) (bool, error) {
	live := &v1alpha1.ScheduledMachine{}
	if err := r.Live.Get(ctx, key(s.sm), live); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	return live.UID == s.sm.UID && live.Generation == s.sm.Generation &&
		live.Status.Reclaim.Holds() == s.sm.Status.Reclaim.Holds(), nil
}

func (r *Reconciler) createObjects(ctx context.Context, s *scope) error {
	bootstrap, err := capi.Bootstrap(s.sm)
	if err != nil {
		return &Fault{Reason: v1alpha1.ReasonInvalidSpec, Message: err.Error()}
	}
	infrastructure, err := capi.Infrastructure(s.sm)
	if err != nil {
		return &Fault{Reason: v1alpha1.ReasonInvalidSpec, Message: err.Error()}
	}
	machine := capi.Machine(s.sm, r.Version)
	machine.SetAnnotations(labels.Merge(machine.GetAnnotations(), labels.Set{v1alpha1.AddressAnnotation: loginAddress(infrastructure)}))
	for _, object := range []*unstructured.Unstructured{bootstrap, infrastructure, machine} {
		ready, err := r.ensure(ctx, s, object)
		if err != nil {
			return err
		}
		if !ready {
			s.requeueAfter(deletionCheckInterval)
			return nil
		}
	}
	now := metav1.NewTime(s.now)
	s.sm.Status.LastScheduledTime = &now
	ctrl.LoggerFrom(ctx).Info("Machine created")
	return nil
}

// ensure creates an object unless it exists and belongs to the ScheduledMachine. ready is false
// while a previous object with the same name is being deleted.
func (r *Reconciler) ensure(ctx context.Context, s *scope, object *unstructured.Unstructured) (ready bool, err error) {
	err = r.Client.Create(ctx, object.DeepCopy(), client.FieldValidation(metav1.FieldValidationStrict))
	if err == nil {
		return true, nil
	}
	if meta.IsNoMatchError(err) || isUnserved(err) {
		return false, &Fault{Reason: v1alpha1.ReasonKindNotServed, Message: "the management cluster does not serve " +
			object.GroupVersionKind().String() + "; install its provider or correct apiVersion and kind"}
	}
	if refused(err) {
		return false, refusalOf(s.sm, object, err)
	}
	if !apierrors.IsAlreadyExists(err) {
		return false, err
	}
	there := object.DeepCopy()
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(object), there); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	if !capi.OwnedBy(there, s.sm) {
		return false, foreign(object.GetKind(), s.sm)
	}
	return r.keepOrReplace(ctx, s, there, object)
}

// keepOrReplace replaces an object that exists, if it belongs to an earlier template or Machine.
func (r *Reconciler) keepOrReplace(ctx context.Context, s *scope, there, object *unstructured.Unstructured) (ready bool, err error) {
	switch owner := metav1.GetControllerOf(there); {
	case there.GetDeletionTimestamp() != nil:
		s.leaving = describeLeaving(there, s.now)
		return false, nil
	case owner == nil && capi.Outdated(there, object):
		return r.replace(ctx, s, there, object)
	case owner != nil && owner.Kind == "Machine" && owner.Name == s.sm.Name:
		machine, err := capi.GetMachine(ctx, r.Live, r.Version, key(s.sm))
		if err != nil || machine != nil && machine.GetUID() == owner.UID {
			return false, err // another replica has created the Machine in the meantime
		}
		return r.replace(ctx, s, there, object) // it is deleted with its Machine
	}
	return true, nil
}

// isUnserved reports whether the kind was removed from the API server after the client had
// discovered it.
func isUnserved(err error) bool {
	status := apierrors.APIStatus(nil)
	return apierrors.IsNotFound(err) && errors.As(err, &status) && (status.Status().Details == nil || status.Status().Details.Kind != "namespaces")
}

// describeLeaving returns the message about an object of the previous Machine that is being
// deleted. If it is stuck, the message has what a user can do.
func describeLeaving(object *unstructured.Unstructured, now time.Time) string {
	since := object.GetDeletionTimestamp().Time
	text := fmt.Sprintf("%s %s of the previous Machine has been terminating since %s", object.GetKind(), object.GetName(), clock(since))
	if finalizers := object.GetFinalizers(); len(finalizers) > 0 {
		text += " and still has the finalizer " + strings.Join(finalizers, ", ")
	}
	if now.Sub(since) > capi.StuckDelay {
		text += fmt.Sprintf(". Check its conditions and the provider's log. To abandon the host without cleaning it: %s",
			capi.DropFinalizers(object))
	}
	return text
}

// replace deletes an object without a Machine that was created from an earlier template or for an
// earlier Machine, and creates it again. If the object has changed since it was read, for example
// because a Machine has adopted it, the deletion fails with a conflict.
func (r *Reconciler) replace(ctx context.Context, s *scope, there, object *unstructured.Unstructured) (ready bool, err error) {
	uid, version := there.GetUID(), there.GetResourceVersion()
	ctrl.LoggerFrom(ctx).Info("Replacing an object of an earlier template or Machine", "kind", object.GetKind())
	err = r.Client.Delete(ctx, there, client.Preconditions{UID: &uid, ResourceVersion: &version})
	if refused(err) {
		return false, &Fault{Reason: v1alpha1.ReasonRefused, Message: fmt.Sprintf("replacing %s %s: %v", object.GetKind(), object.GetName(), err)}
	}
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("replacing %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return r.ensure(ctx, s, object)
}

// refused reports whether the API server rejected a request, so that only a user can correct it.
// Admission webhooks use any of these codes.
func refused(err error) bool {
	return apierrors.IsInvalid(err) || apierrors.IsForbidden(err) || apierrors.IsBadRequest(err)
}

// stuckCheckInterval is the interval at which a stuck deletion is checked. The infrastructure
// object is not watched.
const stuckCheckInterval = 30 * time.Second

// awaitMachine sets the condition ShuttingDown to why a deleted Machine still exists.
func (r *Reconciler) awaitMachine(ctx context.Context, s *scope) error {
	if s.machine == nil || s.machine.GetDeletionTimestamp() == nil {
		return nil
	}
	infrastructure, err := capi.GetStuckInfrastructure(ctx, r.Live, s.sm, s.machine, s.now)
	if err != nil {
		return err
	}
	holdup := capi.ExplainDeletion(s.sm, s.machine, s.cluster, infrastructure)
	s.wait(holdup.Reason, "%s", holdup.Message)
	s.progress.stuck = holdup.Stuck
	if s.over(s.machine.GetDeletionTimestamp().Add(capi.StuckDelay)) {
		s.requeueAfter(stuckCheckInterval)
	}
	return nil
}
