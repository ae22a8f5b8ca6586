package drain

import (
	"context"
	"errors"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// MarkNotReady sets Ready to False on the pods of a deleted Node, which takes them out of their
// Services. Unlike a deletion, that starts no replacement, so it is safe for pods with a remote volume.
func MarkNotReady(ctx context.Context, connection *childcluster.Connection, deleted *childcluster.Node, why Disruption) error {
	ctx, cancel := context.WithTimeout(ctx, deadPodsTimeout)
	defer cancel()
	pods, err := unfinishedPods(ctx, connection, deleted)
	if err != nil {
		return err
	}
	if pods = slices.DeleteFunc(pods, hasLeftServices); len(pods) == 0 {
		return nil
	}
	// The Node is read after its pods, so that none of them belongs to a new Node with the same name.
	node, err := connection.LiveNode(ctx, deleted.Name)
	if isNew := node != nil && node.UID != deleted.UID; isNew || err != nil {
		return err
	}
	errs := make([]error, len(pods))
	var group sync.WaitGroup
	for i := range pods {
		group.Go(func() { errs[i] = setNotReady(ctx, connection, &pods[i], why) })
	}
	group.Wait()
	return firstFew(errors.Join(errs...))
}

// hasLeftServices reports whether a pod is terminating or not Ready.
func hasLeftServices(pod corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || !slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

func setNotReady(ctx context.Context, connection *childcluster.Connection, pod *corev1.Pod, why Disruption) error {
	status := map[string]any{"conditions": []corev1.PodCondition{{
		Type: corev1.PodReady, Status: corev1.ConditionFalse, LastTransitionTime: metav1.Now(),
		Reason: string(why), Message: "5-Spot has deleted the pod's Node",
	}}}
	return childcluster.IgnoreMoved(connection.Mark(ctx, func(ctx context.Context) error {
		return patchStatus(ctx, connection.Client, pod, map[string]any{"uid": pod.UID}, status)
	}))
}
