package drain

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// DeletePodsWithVolumes ends the pods with volumes that a drain has left, so that the kubelet
// unmounts their volumes before it is stopped.
func DeletePodsWithVolumes(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node) error {
	with, _, err := podsByVolumes(ctx, connection, node)
	if err != nil {
		return err
	}
	return DeletePods(ctx, connection, with, ShortGrace, ScheduleEnded)
}

// podsByVolumes lists the unfinished pods of a Node, with and without volumes outside the host.
func podsByVolumes(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node) (with, without []metav1.PartialObjectMetadata, err error) {
	pods, err := unfinishedPods(ctx, connection, node)
	if err != nil {
		return nil, nil, err
	}
	for i := range pods {
		pod := metav1.PartialObjectMetadata{ObjectMeta: pods[i].ObjectMeta}
		switch {
		case childcluster.EndsWithNode(&pod):
		case slices.ContainsFunc(pods[i].Spec.Volumes, isRemote):
			with = append(with, pod)
		default:
			without = append(without, pod)
		}
	}
	return with, without, nil
}

func unfinishedPods(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node) ([]corev1.Pod, error) {
	var list corev1.PodList
	selector := fields.AndSelectors(unfinished(), fields.OneTermEqualSelector("spec.nodeName", node.Name))
	err := connection.Do(ctx, func(ctx context.Context) error {
		return connection.Client.List(ctx, &list, client.MatchingFieldsSelector{Selector: selector})
	})
	if err != nil {
		return nil, fmt.Errorf("listing the pods of Node %s: %w", node.Name, err)
	}
	return list.Items, nil
}

// isRemote reports whether another host may be able to write to a volume. That includes unknown
// kinds.
func isRemote(v corev1.Volume) bool {
	return v.EmptyDir == nil && v.HostPath == nil && v.ConfigMap == nil && v.Secret == nil && v.Projected == nil && v.DownwardAPI == nil && v.Image == nil
}
