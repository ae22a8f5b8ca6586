package childcluster

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	toolscache "k8s.io/client-go/tools/cache"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// nodeAnnotations returns the annotations of a Node that the informer cache keeps, with their
// maximum length in bytes.
func nodeAnnotations() map[string]int {
	return map[string]int{
		reclaim.AnnotationRequested:   len("true") + 1,
		reclaim.AnnotationReason:      4 * reclaim.MaxReasonBytes,
		reclaim.AnnotationRequestedAt: 64,
		reclaim.AnnotationAgentState:  4096 + 1,
		reclaim.AnnotationSuspended:   len("true") + 1,
		reclaim.LabelProjectedBy:      64,
		v1beta1.CordonedAnnotation:    len("true"),
		v1beta1.LentToAnnotation:      128,
		v1beta1.UnclaimedAnnotation:   len(UnclaimedCordoned),
	}
}

// nodeLabels returns the same for labels.
func nodeLabels() map[string]int {
	return map[string]int{reclaim.LabelAgent: 64, MachineNameLabel: 254}
}

// UnclaimedCordoned is the value of UnclaimedAnnotation on a Node that was cordoned for its deletion.
const UnclaimedCordoned = "cordoned"

// MachineNameLabel is k0smotron's label on the Nodes of its workers.
const MachineNameLabel = "k0smotron.io/machine-name"

const (
	// maxField is the length of any other string of a Node, more than an API server accepts.
	maxField = 320
	// maxTaints is the number of taints that are kept of a Node, besides the controller's own.
	maxTaints = 16
)

// transform converts strip to a transform function of an informer. Tombstones are returned
// unchanged.
func transform[T any](strip func(*T) *T) toolscache.TransformFunc {
	return func(obj any) (any, error) {
		if object, ok := obj.(*T); ok {
			return strip(object), nil
		}
		return obj, nil
	}
}

// strippedNode returns a Node with only the fields that fromStripped reads.
func strippedNode(node *corev1.Node) *corev1.Node {
	return &corev1.Node{
		Name: cut(node.Name, maxField), UID: cut(node.UID, maxField), ResourceVersion: cut(node.ResourceVersion, maxField),
		CreationTimestamp: node.CreationTimestamp, DeletionTimestamp: node.DeletionTimestamp,
		Labels: keep(node.Labels, nodeLabels()), Annotations: keep(node.Annotations, nodeAnnotations()),
		Spec: corev1.NodeSpec{
			ProviderID: cut(node.Spec.ProviderID, maxField), Unschedulable: node.Spec.Unschedulable, Taints: strippedTaints(node.Spec.Taints),
		},
		Status: corev1.NodeStatus{
			Conditions:   append(readyCondition(node.Status.Conditions), firstObstacle(node.Status.Conditions)...),
			Allocatable:  allocatableCPU(node.Status.Allocatable),
			VolumesInUse: firstVolume(node.Status.VolumesInUse),
			NodeInfo: corev1.NodeSystemInfo{
				KubeletVersion: cut(node.Status.NodeInfo.KubeletVersion, maxField), MachineID: cut(node.Status.NodeInfo.MachineID, maxField),
			},
		},
	}
}

// allocatableCPU drops a value that is not plausible, because the Node chooses it.
func allocatableCPU(all corev1.ResourceList) corev1.ResourceList {
	const maxCores = 4096
	if cores := all.Cpu().AsApproximateFloat64(); cores > 0 && cores <= maxCores {
		return corev1.ResourceList{corev1.ResourceCPU: *resource.NewMilliQuantity(all.Cpu().MilliValue(), resource.DecimalSI)}
	}
	return nil
}

func strippedTaints(taints []corev1.Taint) []corev1.Taint {
	var kept []corev1.Taint
	for _, t := range taints {
		firstOutOfService := IsOutOfService(t) && !slices.ContainsFunc(kept, IsOutOfService)
		firstNotArmed := IsNotArmed(t) && !slices.ContainsFunc(kept, IsNotArmed)
		if firstOutOfService || firstNotArmed || len(kept) < maxTaints {
			t.Key, t.Value, t.Effect = cut(t.Key, maxField), cut(t.Value, maxField), cut(t.Effect, maxField)
			kept = append(kept, t)
		}
	}
	return kept
}

func readyCondition(conditions []corev1.NodeCondition) []corev1.NodeCondition {
	for _, c := range conditions {
		if c.Type == corev1.NodeReady {
			c.Status, c.Reason, c.Message = cut(c.Status, maxField), "", cut(c.Message, reclaim.MaxReasonBytes)
			return []corev1.NodeCondition{c}
		}
	}
	return nil
}

// firstObstacle returns the first condition for which the scheduler places no pods, without its texts.
func firstObstacle(conditions []corev1.NodeCondition) []corev1.NodeCondition {
	for _, c := range conditions {
		switch c.Type {
		case corev1.NodeDiskPressure, corev1.NodeMemoryPressure, corev1.NodePIDPressure, corev1.NodeNetworkUnavailable:
			if c.Status == corev1.ConditionTrue {
				return []corev1.NodeCondition{{Type: c.Type, Status: c.Status}}
			}
		}
	}
	return nil
}

// Obstacle returns why the Node takes no pods even if it is Ready and has an agent, as a reason of a
// ScheduledMachine's condition Ready, or "". The cordon of an emergency removal does not count, because
// a second writer of the status would delay that removal.
func (n *Node) Obstacle() string {
	for _, c := range n.stripped.Status.Conditions {
		if c.Type != corev1.NodeReady {
			return string(c.Type)
		}
	}
	if n.Unschedulable && !n.Requested {
		return v1beta1.ReasonNodeCordoned
	}
	return ""
}

// firstVolume shows that volumes are in use; which ones they are is not read.
func firstVolume(volumes []corev1.UniqueVolumeName) []corev1.UniqueVolumeName {
	if len(volumes) == 0 {
		return nil
	}
	return []corev1.UniqueVolumeName{cut(volumes[0], maxField)}
}

// strippedNamespace keeps the pod security level.
func strippedNamespace(namespace *corev1.Namespace) *corev1.Namespace {
	return &corev1.Namespace{
		Name: namespace.Name, UID: cut(namespace.UID, maxField), ResourceVersion: cut(namespace.ResourceVersion, maxField),
		Labels: keep(namespace.Labels, map[string]int{reclaim.PodSecurityLabel: maxField}),
	}
}

// strippedConfigMap keeps a hash of reclaim.toml instead of its text.
func strippedConfigMap(configMap *corev1.ConfigMap) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		Namespace: configMap.Namespace, Name: cut(configMap.Name, maxField), UID: cut(configMap.UID, maxField),
		ResourceVersion: cut(configMap.ResourceVersion, maxField),
		Labels:          keep(configMap.Labels, map[string]int{reclaim.LabelProjectedBy: maxField, v1beta1.ScheduledMachineLabel: maxField}),
		Data:            map[string]string{reclaim.ConfigKey: HashText(configMap.Data[reclaim.ConfigKey])},
	}
}

// HashText returns what the informer cache keeps of reclaim.toml.
func HashText(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// keep returns the values of the given keys, each cut to its length.
func keep(values map[string]string, lengths map[string]int) map[string]string {
	kept := map[string]string{}
	for key, length := range lengths {
		if value, there := values[key]; there {
			kept[key] = cut(value, length)
		}
	}
	return kept
}

// cut returns at most length bytes of a string, without keeping the rest in memory.
func cut[S ~string](s S, length int) S {
	if len(s) <= length {
		return s
	}
	return S(strings.Clone(string(s[:length])))
}
