package drain

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Disruption is the reason of the pod condition DisruptionTarget, by which the podFailurePolicy of
// a Job distinguishes the loss of a machine from a failure of the pod. It does not name the owner's
// program.
type Disruption string

// Reasons for which the controller ends pods. Evicted pods get their reason from the API server.
const (
	Reclaimed     Disruption = "MachineReclaimed"
	KillSwitch    Disruption = "MachineKillSwitch"
	ScheduleEnded Disruption = "MachineScheduleEnded"
	HostSilent    Disruption = "MachineSilent"
	AgentNotArmed Disruption = "MachineAgentNotArmed"
	NotLent       Disruption = "MachineNotLent"
)

// markTimeout limits the requests for the condition of one pod.
const markTimeout = 3 * time.Second

// readsDisruption reports whether a controller may read how the pod ended. Queueing systems track
// pods without an owner by a finalizer.
func readsDisruption(pod *metav1.PartialObjectMetadata) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	if owner == nil {
		return len(pod.Finalizers) > 0
	}
	return !childcluster.EndsWithNode(pod) && !slices.Contains([]string{"ReplicaSet", "StatefulSet", "ReplicationController"}, owner.Kind)
}

// markAll marks, in parallel, the pods whose controller may read the condition.
func (d Disruption) markAll(ctx context.Context, connection *childcluster.Connection, pods []metav1.PartialObjectMetadata, final bool) {
	var group sync.WaitGroup
	for i := range pods {
		if readsDisruption(&pods[i]) {
			group.Go(func() { d.mark(ctx, connection, &pods[i], final) })
		}
	}
	group.Wait()
}

// mark sets the condition. With final, no kubelet will report the end of the pod. An error that
// persists is only logged, because the pod has to end in any case.
func (d Disruption) mark(ctx context.Context, connection *childcluster.Connection, pod *metav1.PartialObjectMetadata, final bool) {
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	transient := func(err error) bool {
		unanswered := errors.Is(childcluster.Explain(err), childcluster.ErrNotAnswering)
		return ctx.Err() == nil && (unanswered || apierrors.IsConflict(err))
	}
	// The attempts span 1.2 s, which ends before the kubelet kills a deleted pod.
	backoff := wait.Backoff{Duration: 10 * time.Millisecond, Factor: 3, Steps: 6}
	err := retry.OnError(backoff, transient, func() error {
		return connection.Mark(ctx, func(ctx context.Context) error { return d.patch(ctx, connection.Client, pod, final) })
	})
	if err != nil && !childcluster.Moved(err) {
		ctrl.LoggerFrom(ctx).Info("Setting the condition DisruptionTarget failed", "pod", client.ObjectKeyFromObject(pod), "reason", err.Error())
	}
}

// patch writes the condition. With final it also sets the phase Failed, unless the pod has ended:
// a Job with a podFailurePolicy does not replace a pod before that. A final NotLent keeps an earlier
// condition, which says why the machine has left.
func (d Disruption) patch(ctx context.Context, c client.Client, pod *metav1.PartialObjectMetadata, final bool) error {
	target := &corev1.Pod{Namespace: pod.Namespace, Name: pod.Name}
	metadata := map[string]any{"uid": pod.UID}
	status := map[string]any{"conditions": []corev1.PodCondition{{
		Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now(),
		Reason: string(d), Message: "5-Spot removes the pod from its lent machine",
	}}}
	if final {
		err := c.Get(ctx, client.ObjectKeyFromObject(pod), target)
		if err != nil || target.Status.Phase == corev1.PodSucceeded || target.Status.Phase == corev1.PodFailed {
			return err
		}
		metadata["resourceVersion"], status["phase"] = target.ResourceVersion, corev1.PodFailed
		if d == NotLent && slices.ContainsFunc(target.Status.Conditions, isDisruption) {
			delete(status, "conditions")
		}
	}
	return patchStatus(ctx, c, target, metadata, status)
}

// patchStatus merges status into that of a pod. The fields in metadata are preconditions.
func patchStatus(ctx context.Context, c client.Client, pod *corev1.Pod, metadata, status map[string]any) error {
	patch, err := json.Marshal(map[string]any{"metadata": metadata, "status": status})
	if err != nil {
		return err
	}
	return c.Status().Patch(ctx, pod, client.RawPatch(types.StrategicMergePatchType, patch))
}

func isDisruption(c corev1.PodCondition) bool {
	return c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue
}

// MarkRemaining sets the condition on the pods that a drain has left, before the clean-up of the
// host kills them.
func MarkRemaining(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node) error {
	pods, err := childcluster.PodsOnNode(ctx, connection, node.Name, unfinished())
	ScheduleEnded.markAll(ctx, connection, pods, false)
	return err
}

// unfinished selects the pods that have neither succeeded nor failed.
func unfinished() fields.Selector {
	return fields.AndSelectors(
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodSucceeded)),
		fields.OneTermNotEqualSelector("status.phase", string(corev1.PodFailed)))
}
