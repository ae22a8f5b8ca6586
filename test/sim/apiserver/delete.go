package apiserver

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Delete deletes an object. One with finalizers, and a pod with a grace period, is only marked.
func (s *Server) Delete(kind schema.GroupKind, key types.NamespacedName, options *client.DeleteOptions) error {
	current := s.Tables.Get(kind, key)
	if current == nil {
		return notFound(kind, key.Name)
	}
	required := ptr.Deref(options.Preconditions, metav1.Preconditions{})
	if err := conflict(kind, current, ptr.Deref(required.UID, ""), ptr.Deref(required.ResourceVersion, "")); err != nil {
		return err
	}
	next := current.DeepCopyObject().(client.Object)
	if next.GetDeletionTimestamp() == nil {
		next.SetDeletionTimestamp(new(metav1.NewTime(time.Now().Truncate(time.Second))))
	}
	if pod, ok := next.(*corev1.Pod); ok {
		shorten(pod, options)
	}
	s.store(kind, current, next)
	return nil
}

// shorten sets a pod's grace period, which ends at its deletionTimestamp. A later
// delete may only shorten it.
func shorten(pod *corev1.Pod, options *client.DeleteOptions) {
	grace := ptr.Deref(cmp.Or(options.GracePeriodSeconds, pod.Spec.TerminationGracePeriodSeconds), corev1.DefaultTerminationGracePeriodSeconds)
	if pod.Spec.NodeName == "" || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		grace = 0
	}
	if before := pod.DeletionGracePeriodSeconds; before == nil || grace < *before {
		pod.DeletionTimestamp.Time = pod.DeletionTimestamp.Add(time.Duration(grace-*cmp.Or(before, new(int64))) * time.Second)
		pod.DeletionGracePeriodSeconds = &grace
	}
}

// evict deletes a pod, unless it runs and a budget that selects it allows no disruption.
func (s *Server) evict(kind schema.GroupKind, key types.NamespacedName, options *client.DeleteOptions) error {
	pod, _ := s.Tables.Get(kind, key).(*corev1.Pod)
	if pod == nil || pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodRunning {
		return s.Delete(kind, key, options)
	}
	for _, object := range s.Tables.All(schema.GroupKind{Group: policyv1.GroupName, Kind: "PodDisruptionBudget"}) {
		budget := object.(*policyv1.PodDisruptionBudget)
		selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
		if err == nil && budget.Namespace == pod.Namespace && budget.Status.DisruptionsAllowed == 0 && selector.Matches(labels.Set(pod.Labels)) {
			refusal := apierrors.NewTooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0)
			refusal.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: policyv1.DisruptionBudgetCause, Message: "The disruption budget " + budget.Name + " needs more healthy pods"}}
			return refusal
		}
	}
	return s.Delete(kind, key, options)
}
