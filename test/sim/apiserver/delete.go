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
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// podGrace is the default of a pod's terminationGracePeriodSeconds.
const podGrace = 30

// Delete deletes an object. One with finalizers, and a pod with a grace period, is only marked.
func (s *Server) Delete(kind schema.GroupKind, key types.NamespacedName, options *client.DeleteOptions) error {
	current := s.Tables.Get(kind, key)
	if current == nil {
		return notFound(kind, key.Name)
	}
	if err := s.comparable(kind, current, preconditions(key, options)); err != nil {
		return err
	}
	next := current.DeepCopyObject().(client.Object)
	if next.GetDeletionTimestamp() == nil {
		next.SetDeletionTimestamp(new(metav1.NewTime(s.now().Truncate(time.Second))))
	}
	if pod, ok := next.(*corev1.Pod); ok {
		shorten(pod, options)
	}
	s.store(kind, current, next)
	return nil
}

func preconditions(key types.NamespacedName, options *client.DeleteOptions) client.Object {
	wanted := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	if options.Preconditions == nil {
		return wanted
	}
	if uid := options.Preconditions.UID; uid != nil {
		wanted.UID = *uid
	}
	if version := options.Preconditions.ResourceVersion; version != nil {
		wanted.ResourceVersion = *version
	}
	return wanted
}

// shorten sets a pod's grace period, which ends at its deletionTimestamp. A later
// delete may only shorten it.
func shorten(pod *corev1.Pod, options *client.DeleteOptions) {
	grace := int64(podGrace)
	if pod.Spec.TerminationGracePeriodSeconds != nil {
		grace = *pod.Spec.TerminationGracePeriodSeconds
	}
	if options.GracePeriodSeconds != nil {
		grace = *options.GracePeriodSeconds
	}
	if pod.Spec.NodeName == "" || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		grace = 0
	}
	if before := pod.DeletionGracePeriodSeconds; before == nil || grace < *before {
		pod.DeletionTimestamp.Time = pod.DeletionTimestamp.Add(time.Duration(grace-*cmp.Or(before, new(int64))) * time.Second)
		pod.DeletionGracePeriodSeconds = &grace
	}
}

// waitsForKubelet reports whether an object is a pod whose containers may still run.
func waitsForKubelet(object client.Object) bool {
	pod, ok := object.(*corev1.Pod)
	return ok && pod.DeletionGracePeriodSeconds != nil && *pod.DeletionGracePeriodSeconds > 0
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
