package drain

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// TakeOutOfService cordons a Node whose kubelet is silent, and applies the taint
// node.kubernetes.io/out-of-service. Kubernetes then releases its pods and detaches its volumes at
// once, and no pod starts at the next boot.
//
// Its host may still write to its volumes. So a Node that uses volumes gets the taint only if
// its host is known to be off; otherwise only its pods without volumes are released. A Node whose
// kubelet reports again is only cordoned.
func TakeOutOfService(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, knownOff bool) error {
	taint, keepsVolumes := childcluster.OutOfServiceTaint(), false
	err := updateService(ctx, connection, node, func(live *corev1.Node) error {
		current := childcluster.NodeOf(live)
		keepsVolumes = current.Silent && current.UsesVolumes() && !knownOff
		if current.Silent && !keepsVolumes && !slices.ContainsFunc(live.Spec.Taints, func(t corev1.Taint) bool { return t.Key == taint.Key }) {
			live.Spec.Taints = append(live.Spec.Taints, taint)
		}
		if !live.Spec.Unschedulable {
			live.Spec.Unschedulable = true
			metav1.SetMetaDataAnnotation(&live.ObjectMeta, v1beta1.CordonedAnnotation, "true")
		}
		return nil
	})
	if err != nil || !keepsVolumes {
		return err
	}
	_, without, err := podsByVolumes(ctx, connection, node)
	if err != nil {
		return err
	}
	return DeletePods(ctx, connection, without, NoGrace, HostSilent)
}

// ReturnToService removes that taint, and the controller's cordon. A cordon is the controller's if
// the Node has CordonedAnnotation, or if recorded is true.
func ReturnToService(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, recorded bool) error {
	return updateService(ctx, connection, node, func(live *corev1.Node) error {
		live.Spec.Taints = slices.DeleteFunc(live.Spec.Taints, childcluster.IsOutOfService)
		if recorded || childcluster.NodeOf(live).Cordoned {
			live.Spec.Unschedulable = false
		}
		delete(live.Annotations, v1beta1.CordonedAnnotation)
		return nil
	})
}

// updateService retries after a conflict, because the Node may be cordoned at the same time.
func updateService(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, change func(*corev1.Node) error) error {
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		return connection.Do(ctx, func(ctx context.Context) error {
			return childcluster.UpdateNode(ctx, connection.Client, node.Name, node.UID, change)
		})
	})
	if err != nil {
		return fmt.Errorf("changing the out-of-service taint of Node %s: %w", node.Name, err)
	}
	return nil
}
