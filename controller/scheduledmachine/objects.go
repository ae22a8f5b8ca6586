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
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// deletionCheckInterval is the requeue interval while an object of the previous Machine is being
// deleted. Those objects are not watched.
const deletionCheckInterval = 5 * time.Second

// ensureObjects creates the bootstrap, infrastructure and Machine objects. After an interruption,
// the next reconcile creates those that are missing.
func (r *Reconciler) ensureObjects(ctx context.Context, s *scope, checks k0smotron.Checks) (wait, error) {
	bootstrap, err := capi.BootstrapWith(s.sm, checks)
	if err != nil {
		return wait{}, &Fault{Reason: v1beta1.ReasonInvalidSpec, Message: err.Error()}
	}
	infrastructure, err := capi.Infrastructure(s.sm)
	if err != nil {
		return wait{}, &Fault{Reason: v1beta1.ReasonInvalidSpec, Message: err.Error()}
	}
	capi.RecordSpec(bootstrap)
	capi.RecordSpec(infrastructure)
	machine := capi.Machine(s.sm)
	record := labels.Set{
		v1beta1.AddressAnnotation: loginAddress(infrastructure), v1beta1.JoinSpecAnnotation: k0smotron.JoinSpec(s.sm),
		v1beta1.HostKeyAnnotation: s.host.Proven.String(), v1beta1.KubeletPortAnnotation: hostprobe.KubeletPort(s.sm),
	}
	if k0smotron.GetsJoinCheck(s.sm) {
		record[v1beta1.HostScriptsAnnotation] = hostscripts.Hash()
	}
	if network := k0smotron.DescribePodNetwork(checks.PodNetwork); network != "" {
		record[v1beta1.PodNetworkAnnotation] = network
	}
	for _, name := range capi.UnhashedAnnotations() {
		if value, found := bootstrap.GetAnnotations()[name]; found {
			record[name] = value
		}
	}
	machine.SetAnnotations(labels.Merge(machine.GetAnnotations(), record))
	for _, object := range []*unstructured.Unstructured{bootstrap, infrastructure, machine} {
		if obstacle, err := r.ensure(ctx, s, object); err != nil {
			return wait{}, err
		} else if obstacle != "" {
			return wait{message: obstacle, until: s.after(deletionCheckInterval)}, nil
		}
	}
	s.sm.Status.LastScheduledTime = new(metav1.NewTime(s.now))
	r.failures.createdAt.Store(s.now.UnixNano())
	ctrl.LoggerFrom(ctx).Info("Machine created")
	return wait{message: creatingMessage, inJoinQueue: true}, nil
}

// ensure creates an object unless it exists and belongs to the ScheduledMachine. obstacle is the
// message about what it has to wait for, or "" if the object exists now.
func (r *Reconciler) ensure(ctx context.Context, s *scope, object *unstructured.Unstructured) (obstacle string, err error) {
	err = r.Client.Create(ctx, object.DeepCopy(), validationOf(s.sm, object))
	if err == nil {
		return "", nil
	}
	if meta.IsNoMatchError(err) || isUnserved(err) {
		return "", &Fault{Reason: v1beta1.ReasonKindNotServed, Message: "the management cluster does not serve " +
			object.GroupVersionKind().String() + "; install its provider or correct apiVersion and kind"}
	}
	if refused(err) {
		return "", refusalOf(s.sm, object, err)
	}
	if !apierrors.IsAlreadyExists(err) {
		return "", err
	}
	there := object.DeepCopy()
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(object), there); err != nil {
		return creatingMessage, client.IgnoreNotFound(err)
	}
	if released, err := r.releaseUnused(ctx, s, there); err != nil || released {
		return creatingMessage, err
	}
	if !capi.OwnedBy(there, s.sm) {
		return "", foreign(object.GetKind(), s.sm)
	}
	return r.keepOrReplace(ctx, s, there, object)
}

// keepOrReplace replaces an object that exists, if it belongs to an earlier template or Machine.
func (r *Reconciler) keepOrReplace(ctx context.Context, s *scope, there, object *unstructured.Unstructured) (obstacle string, err error) {
	switch owner := metav1.GetControllerOf(there); {
	case there.GetDeletionTimestamp() != nil:
		return describeTerminating(there, s.now), nil
	case owner == nil && capi.Outdated(there, object):
		return r.replace(ctx, s, there, object)
	case owner != nil && owner.Kind == "Machine" && owner.Name == s.sm.Name:
		machine, err := capi.GetMachine(ctx, r.Live, key(s.sm))
		if inUse := machine != nil && machine.GetUID() == owner.UID; err != nil || inUse {
			return creatingMessage, err // another replica has created the Machine in the meantime
		}
		return r.replace(ctx, s, there, object) // it is deleted with its Machine
	}
	return "", nil
}

// releaseUnused removes k0smotron's finalizer from a deleted RemoteMachine whose host needs no clean-up.
// It may be left over from an earlier ScheduledMachine with this name. If a Machine has adopted it
// since it was read, the patch fails with a conflict.
//
// During the first attempt to join, the owner reference is the only sign of that attempt. If a user
// removes it and force-deletes the Machine, the object is released although k0s may be running.
func (r *Reconciler) releaseUnused(ctx context.Context, s *scope, there *unstructured.Unstructured) (released bool, err error) {
	object := there.DeepCopy()
	leftOver := there.GetDeletionTimestamp() != nil && there.GetLabels()[v1beta1.ScheduledMachineLabel] == s.sm.Name
	if !leftOver || !k0smotron.IsUnused(there) || !controllerutil.RemoveFinalizer(object, k0smotron.Finalizer) {
		return false, nil
	}
	err = client.IgnoreNotFound(r.Client.Patch(ctx, object, client.MergeFromWithOptions(there, client.MergeFromWithOptimisticLock{})))
	if err != nil && !refused(err) { // after a refusal, it is reported like any object that is stuck
		return false, fmt.Errorf("releasing %s %s: %w", there.GetKind(), there.GetName(), err)
	}
	return err == nil, nil
}

// isUnserved reports whether the kind was removed from the API server after the client had
// discovered it.
func isUnserved(err error) bool {
	status := apierrors.APIStatus(nil)
	if !apierrors.IsNotFound(err) || !errors.As(err, &status) {
		return false
	}
	return status.Status().Details == nil || status.Status().Details.Kind != "namespaces"
}

// describeTerminating returns the message about an object of the previous Machine that is being
// deleted. If it is stuck, the message has what a user can do.
func describeTerminating(object *unstructured.Unstructured, now time.Time) string {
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
func (r *Reconciler) replace(ctx context.Context, s *scope, there, object *unstructured.Unstructured) (obstacle string, err error) {
	uid, version := there.GetUID(), there.GetResourceVersion()
	ctrl.LoggerFrom(ctx).Info("Replacing an object of an earlier template or Machine", "kind", object.GetKind())
	err = r.Client.Delete(ctx, there, client.Preconditions{UID: &uid, ResourceVersion: &version})
	if refused(err) {
		return "", &Fault{Reason: v1beta1.ReasonRefused, Message: fmt.Sprintf("replacing %s %s: %v", object.GetKind(), object.GetName(), err)}
	}
	if client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("replacing %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return r.ensure(ctx, s, object)
}

// refused reports whether the API server rejected a request, so that only a user can correct it.
// Admission webhooks use any of these codes.
func refused(err error) bool {
	return apierrors.IsInvalid(err) || apierrors.IsForbidden(err) || apierrors.IsBadRequest(err)
}
