// Package drain evicts the pods of a Node like `kubectl drain`. It uses the eviction API, so that
// PodDisruptionBudgets apply. It does not block: each pass requests the outstanding evictions and
// returns the remaining pods.
//
// It also ends pods without a drain: DeletePods for emergencies, TakeOutOfService for Nodes whose
// kubelet has stopped reporting, and DeleteDeadPods for Nodes that no longer exist. MarkNotReady
// takes the pods of a deleted Node out of their Services while its host is still being cleaned.
//
// The caller decides when a Node is drained and for how long.
package drain

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// parallelEvictions is the number of concurrent evictions of a drain. It is a fraction of the
// requests that the controller sends to a child cluster at once, so that slow evictions do not
// delay an emergency in the same cluster.
const parallelEvictions = 8

// passTimeout limits a pass. It is longer than the timeout of one eviction, which a slow admission
// webhook may need.
const passTimeout = 20 * time.Second

// Pass requests the eviction of the Node's pods that are not terminating yet, and returns the pods
// that remain. answer is called with the result of each eviction, from several goroutines.
//
// MachineDrainRules and the pod label cluster.x-k8s.io/drain apply as in Cluster API's own drain.
//
// Unlike `kubectl drain` by default, it also evicts pods without a controller and pods with an
// emptyDir. The machine is removed in any case, and pods that are not evicted end without their
// grace period. Completed pods are ignored.
//
// began is the start of the drain. A replacement pod that has landed on the Node since then, because
// it tolerates the cordon or names the Node, is neither evicted nor returned. The clean-up of the
// host kills it.
func Pass(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, rules []Rule, began time.Time, answer func(error)) (Left, error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	pods, err := childcluster.PodsOnNode(ctx, connection, node.Name, unfinished())
	if err != nil {
		return nil, err
	}
	namespaces, err := namespaceLabels(ctx, connection, rules)
	if err != nil {
		return nil, err
	}
	pods = withoutReplacements(ctx, connection, node, pods, replacementCandidates(pods, namespaces, rules, began))
	due, waiting := selectPods(pods, namespaces, rules, node.Silent)
	var group errgroup.Group
	group.SetLimit(parallelEvictions)
	asked := make(Left, len(due))
	for i, pod := range due {
		group.Go(func() error {
			asked[i] = evict(ctx, connection, pod, answer)
			return nil
		})
	}
	_ = group.Wait() // the results have the errors
	return append(waiting, asked...).waitedFor(node.Silent), nil
}

// Remaining returns the pods that Pass would still wait for and the replacement pods that it ignores,
// unless they were deleted with ShortGrace. Without the right to list namespaces, it treats all
// namespaces as having no labels.
func Remaining(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, rules []Rule) ([]metav1.PartialObjectMetadata, error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	pods, err := childcluster.PodsOnNode(ctx, connection, node.Name, unfinished())
	if err != nil {
		return nil, err
	}
	namespaces, err := namespaceLabels(ctx, connection, rules)
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, err
	}
	return slices.DeleteFunc(pods, func(pod metav1.PartialObjectMetadata) bool {
		behavior, _ := behaviorOf(pod.Labels, namespaces[pod.Namespace], rules)
		return behavior == Skip || IsEnding(&pod)
	}), nil
}

// DeleteRemaining deletes the pods from Remaining. A kubelet does not shorten a termination that it has
// begun (kubernetes/kubernetes#83916), so an evicted pod can still run for its own grace period.
func DeleteRemaining(ctx context.Context, connection *childcluster.Connection, pods []metav1.PartialObjectMetadata) error {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	return DeletePods(ctx, connection, pods, ShortGrace, ScheduleEnded)
}

// evict requests the eviction of one pod.
func evict(ctx context.Context, connection *childcluster.Connection, pod *metav1.PartialObjectMetadata, asked func(error)) Pod {
	name := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}
	eviction := &policyv1.Eviction{DeleteOptions: &metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(pod.UID))}}
	target := &corev1.Pod{Namespace: pod.Namespace, Name: pod.Name}
	err := connection.Evict(ctx, func(ctx context.Context) error {
		return connection.Client.SubResource("eviction").Create(ctx, target, eviction)
	})
	asked(err)
	return answered(name, err)
}
