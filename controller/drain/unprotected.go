package drain

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// DeleteUnprotectedPods ends the pods of a Node without an armed agent. Mirror pods stay, and so do the
// pods of DaemonSets that tolerate the agent's taint: the installer and the network need them.
func DeleteUnprotectedPods(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node) error {
	pods, err := unfinishedPods(ctx, connection, node)
	if err != nil {
		return err
	}
	var doomed []metav1.PartialObjectMetadata
	for i := range pods {
		pod := metav1.PartialObjectMetadata{ObjectMeta: pods[i].ObjectMeta}
		_, mirror := pod.Annotations[corev1.MirrorPodAnnotationKey]
		comesBack := childcluster.EndsWithNode(&pod) && toleratesNoSchedule(&pods[i].Spec, reclaim.TaintAgentNotArmed)
		if !mirror && !comesBack && !IsEnding(&pod) {
			doomed = append(doomed, pod)
		}
	}
	return DeletePods(ctx, connection, doomed, ShortGrace, AgentNotArmed)
}
