package drain

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// outOfServiceValue is the value of taints that this controller applies. Kubernetes only evaluates
// the key.
const outOfServiceValue = "lent-host-off"

// TakeOutOfService cordons a Node whose host is silent, and applies the taint
// node.kubernetes.io/out-of-service. Kubernetes then releases its pods and detaches its volumes at
// once, and no pod starts at the next boot.
//
// A silent host may still write to its volumes. So a Node that uses volumes gets the taint only if
// its host is known to be off; otherwise only its pods without volumes are released. A Node whose
// kubelet reports again is only cordoned.
func TakeOutOfService(ctx context.Context, connection *childcluster.Connection, node *corev1.Node, knownOff bool) error {
	taint := corev1.Taint{Key: corev1.TaintNodeOutOfService, Value: outOfServiceValue, Effect: corev1.TaintEffectNoExecute}
	keepsVolumes := false
	err := patchService(ctx, connection, node, true, func(live *corev1.Node) []corev1.Taint {
		taints := live.Spec.Taints
		keepsVolumes = IsSilent(live) && UsesVolumes(live) && !knownOff
		if !IsSilent(live) || keepsVolumes || slices.ContainsFunc(taints, func(t corev1.Taint) bool { return t.Key == taint.Key }) {
			return taints
		}
		return append(taints, taint)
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

// ReturnToService removes that taint, and the cordon if unschedulable is false.
func ReturnToService(ctx context.Context, connection *childcluster.Connection, node *corev1.Node, unschedulable bool) error {
	return patchService(ctx, connection, node, unschedulable, func(live *corev1.Node) []corev1.Taint {
		return slices.DeleteFunc(slices.Clone(live.Spec.Taints), isControllerTaint)
	})
}

// IsOutOfService reports whether a Node has the taint of TakeOutOfService.
func IsOutOfService(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Spec.Taints, isControllerTaint)
}

func isControllerTaint(t corev1.Taint) bool {
	return t.Key == corev1.TaintNodeOutOfService && t.Value == outOfServiceValue
}

// patchService patches the taints and spec.unschedulable. It retries after a conflict, because the
// Node may be cordoned at the same time.
func patchService(
	ctx context.Context, connection *childcluster.Connection, node *corev1.Node, unschedulable bool, taints func(live *corev1.Node) []corev1.Taint,
) error {
	change := func(ctx context.Context) error {
		live := &corev1.Node{}
		if err := connection.Client.Get(ctx, client.ObjectKeyFromObject(node), live); err != nil {
			return err
		}
		desired := taints(live)
		if live.UID == node.UID && live.Spec.Unschedulable == unschedulable && slices.Equal(desired, live.Spec.Taints) {
			return nil
		}
		patch, err := json.Marshal(map[string]any{
			"metadata": map[string]any{"uid": node.UID, "resourceVersion": live.ResourceVersion},
			"spec":     map[string]any{"unschedulable": unschedulable, "taints": desired},
		})
		if err != nil {
			return err
		}
		return connection.Client.Patch(ctx, live, client.RawPatch(types.MergePatchType, patch))
	}
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error { return connection.Do(ctx, change) })
	if err != nil {
		return fmt.Errorf("changing the out-of-service taint of Node %s: %w", node.Name, err)
	}
	return nil
}
