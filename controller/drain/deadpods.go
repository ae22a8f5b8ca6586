package drain

import (
	"context"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// deadPodsTimeout limits DeleteDeadPods and MarkNotReady. It is short, because the machine's next join
// and the events of a removal wait for them.
const deadPodsTimeout = 3 * time.Second

// DeleteDeadPods deletes the unfinished pods of a Node that no longer exists, including mirror pods
// and those of DaemonSets. Kubernetes collects them only after about a minute. Until then they stay
// Ready, so Services send them requests and their controllers do not replace them.
//
// Pods with a remote volume stay, because a host that was not cleaned may still write to it.
func DeleteDeadPods(ctx context.Context, connection *childcluster.Connection, nodeName string) error {
	ctx, cancel := context.WithTimeout(ctx, deadPodsTimeout)
	defer cancel()
	pods, err := unfinishedPods(ctx, connection, &childcluster.Node{Name: nodeName})
	if err != nil {
		return err
	}
	var dead []metav1.PartialObjectMetadata
	for i := range pods {
		if !slices.ContainsFunc(pods[i].Spec.Volumes, isRemote) {
			dead = append(dead, metav1.PartialObjectMetadata{ObjectMeta: pods[i].ObjectMeta})
		}
	}
	if len(dead) == 0 {
		return nil
	}
	// The Node is read after its pods, so that none of them belongs to a new Node with the same name.
	if node, err := connection.LiveNode(ctx, nodeName); node != nil || err != nil {
		return err
	}
	return DeletePods(ctx, connection, dead, NoGrace, NotLent)
}
