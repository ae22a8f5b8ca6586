package drain

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// replacementCandidates returns the UIDs of the pods that may have replaced an evicted pod: a
// controller has created them during the drain, and the drain would evict them. Pods of Jobs are
// left out, because they may need their grace period to save their work.
func replacementCandidates(pods []metav1.PartialObjectMetadata, namespaces map[string]labels.Set, rules []Rule, began time.Time) map[types.UID]bool {
	began = began.Truncate(time.Second) // a creationTimestamp has whole seconds
	candidates := map[types.UID]bool{}
	for i := range pods {
		pod := &pods[i]
		owner := metav1.GetControllerOfNoCopy(pod)
		behavior, _ := behaviorOf(pod.Labels, namespaces[pod.Namespace], rules)
		isNew := !pod.CreationTimestamp.Time.Before(began)
		comesBack := owner != nil && owner.Kind != "Job"
		if isNew && comesBack && behavior == Evict && pod.DeletionTimestamp == nil {
			candidates[pod.UID] = true
		}
	}
	return candidates
}

// withoutReplacements removes from pods the candidates that tolerate the cordon or name their Node.
// The scheduler prefers the emptied Node, so each eviction of such a pod would only bring the next
// one. A pod with a remote volume is still evicted, so that the kubelet unmounts the volume.
//
// If the specs cannot be listed, for example because they exceed the size limit of a response, it
// returns all pods. Failing the pass instead would keep the other pods from being evicted.
func withoutReplacements(ctx context.Context, connection *childcluster.Connection, node *childcluster.Node, pods []metav1.PartialObjectMetadata, candidates map[types.UID]bool) []metav1.PartialObjectMetadata {
	if len(candidates) == 0 {
		return pods
	}
	withSpecs, err := unfinishedPods(ctx, connection, node)
	if err != nil {
		ctrl.LoggerFrom(ctx).Info("Reading the tolerations of new pods failed", "node", node.Name, "reason", err.Error())
		return pods
	}
	stays := map[types.UID]bool{}
	for i := range withSpecs {
		uid, spec := withSpecs[i].UID, &withSpecs[i].Spec
		passesCordon := toleratesNoSchedule(spec, corev1.TaintNodeUnschedulable) || slices.ContainsFunc(withSpecs[i].ManagedFields, setsNodeName)
		stays[uid] = candidates[uid] && passesCordon && !slices.ContainsFunc(spec.Volumes, isRemote)
	}
	return slices.DeleteFunc(pods, func(pod metav1.PartialObjectMetadata) bool { return stays[pod.UID] })
}

// setsNodeName reports whether a client has written spec.nodeName. The scheduler's binding leaves no
// such entry.
func setsNodeName(entry metav1.ManagedFieldsEntry) bool {
	var fields map[string]map[string]any
	return entry.FieldsV1 != nil && json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) == nil && fields["f:spec"]["f:nodeName"] != nil
}

// toleratesNoSchedule reports whether a pod tolerates the NoSchedule taint with that key.
func toleratesNoSchedule(spec *corev1.PodSpec, key string) bool {
	taint := &corev1.Taint{Key: key, Effect: corev1.TaintEffectNoSchedule}
	return slices.ContainsFunc(spec.Tolerations, func(t corev1.Toleration) bool { return t.ToleratesTaint(logr.Discard(), taint, false) })
}
