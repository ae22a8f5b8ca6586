package childcluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// PodsOnNode lists, from the API server, the pods of a Node that have to be deleted. DaemonSet pods
// would be created again at once, and mirror pods are not deleted through the API: both end with
// the Node. The selectors in and narrow the list further.
func PodsOnNode(ctx context.Context, connection *Connection, node string, and ...fields.Selector) ([]metav1.PartialObjectMetadata, error) {
	return listPods(ctx, connection.Client, connection.Do, node, "", and)
}

// CachedPodsOnNode is PodsOnNode from the API server's watch cache as it is, which may lack the
// latest changes. A consistent list waits for that cache for up to 100 ms. It does not wait for a
// slot, because the deletes of other Nodes' pods may hold all of them for seconds.
func CachedPodsOnNode(ctx context.Context, connection *Connection, node string) ([]metav1.PartialObjectMetadata, error) {
	return listPods(ctx, connection.Client, connection.Urgent, node, "0", nil)
}

// lane is Connection.Do or Connection.Urgent.
type lane func(context.Context, func(context.Context) error) error

func listPods(ctx context.Context, c client.Reader, run lane, node, resourceVersion string, and []fields.Selector) ([]metav1.PartialObjectMetadata, error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("PodList"))
	selector := fields.AndSelectors(append(and, fields.OneTermEqualSelector("spec.nodeName", node))...)
	err := run(ctx, func(ctx context.Context) error {
		return c.List(ctx, list, &client.ListOptions{FieldSelector: selector, Raw: &metav1.ListOptions{ResourceVersion: resourceVersion}})
	})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of Node %s: %w", node, err)
	}
	var leaving []metav1.PartialObjectMetadata
	for _, pod := range list.Items {
		if !EndsWithNode(&pod) {
			leaving = append(leaving, pod)
		}
	}
	return leaving, nil
}

// PodDead reports whether a pod's containers have ended: the kubelet then sets the grace period to
// 0. A finalizer may keep the object for longer.
func PodDead(pod *metav1.PartialObjectMetadata) bool {
	return pod.DeletionTimestamp != nil && pod.DeletionGracePeriodSeconds != nil && *pod.DeletionGracePeriodSeconds == 0
}

// EndsWithNode reports whether a pod is a mirror pod or belongs to a DaemonSet.
func EndsWithNode(pod *metav1.PartialObjectMetadata) bool { return isMirror(pod) || isDaemon(pod) }

// isMirror reports whether the pod represents a static pod of the kubelet.
func isMirror(pod *metav1.PartialObjectMetadata) bool {
	_, ok := pod.Annotations[corev1.MirrorPodAnnotationKey]
	return ok
}

func isDaemon(pod *metav1.PartialObjectMetadata) bool {
	owner := metav1.GetControllerOf(pod)
	return owner != nil && owner.Kind == "DaemonSet"
}
