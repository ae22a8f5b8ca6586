package drain

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"5spot.finos.org/node-reclaim/controller/childcluster"
)

// Behavior is how a drain handles a pod. The values are those of Cluster API's MachineDrainRules.
type Behavior string

const (
	// Evict is the default.
	Evict Behavior = "Drain"
	// Skip neither evicts the pod nor waits for it.
	Skip Behavior = "Skip"
	// WaitCompleted waits until the pod has completed, and never evicts it.
	WaitCompleted Behavior = "WaitCompleted"
)

// Rule applies a behavior to pods. If several rules select a pod, the first one applies.
type Rule struct {
	Behavior Behavior
	// Order is the order of the evictions: pods with a higher value are evicted when those with lower
	// values are gone.
	Order int32
	// Pods are the selectors, of which one must match. An empty list selects all pods.
	Pods []PodSelector
}

// PodSelector selects pods by their labels and those of their namespace.
type PodSelector struct{ Pod, Namespace labels.Selector }

func (r Rule) selects(pod, namespace labels.Set) bool {
	return len(r.Pods) == 0 || slices.ContainsFunc(r.Pods, func(s PodSelector) bool {
		return s.Pod.Matches(pod) && s.Namespace.Matches(namespace)
	})
}

// podLabel is Cluster API's label on a pod that sets its behavior. It takes precedence over all
// rules.
const podLabel = "cluster.x-k8s.io/drain"

// behaviorOf returns the behavior and order of a pod. As in Cluster API, the label's value is
// case-insensitive, and an unknown value is ignored.
func behaviorOf(pod, namespace labels.Set, rules []Rule) (behavior Behavior, order int32) {
	switch strings.ToLower(pod[podLabel]) {
	case "skip":
		return Skip, 0
	case "wait-completed", "waitcompleted":
		return WaitCompleted, 0
	}
	for _, rule := range rules {
		if rule.selects(pod, namespace) {
			return rule.Behavior, rule.Order
		}
	}
	return Evict, 0
}

// candidate is a pod that the drain does not skip.
type candidate struct {
	pod      *metav1.PartialObjectMetadata
	behavior Behavior
	order    int32
}

// selectPods returns the pods to evict now, and the other pods to wait for.
func selectPods(pods []metav1.PartialObjectMetadata, namespaces map[string]labels.Set, rules []Rule, kubeletSilent bool) (evict []*metav1.PartialObjectMetadata, waiting Left) {
	candidates, first := candidatesOf(pods, namespaces, rules, kubeletSilent)
	for _, c := range candidates {
		name := types.NamespacedName{Namespace: c.pod.Namespace, Name: c.pod.Name}
		switch {
		case c.pod.DeletionTimestamp != nil:
			waiting = append(waiting, Pod{Name: name, state: leaving})
		case c.order > first:
			waiting = append(waiting, Pod{Name: name, state: later})
		case c.behavior == WaitCompleted:
			waiting = append(waiting, Pod{Name: name, state: completing})
		default:
			evict = append(evict, c.pod)
		}
	}
	return evict, waiting
}

// candidatesOf returns the pods that the drain has to handle, and their lowest order. It leaves out
// pods whose containers have ended and, if the kubelet is silent, terminating pods.
func candidatesOf(pods []metav1.PartialObjectMetadata, namespaces map[string]labels.Set, rules []Rule, kubeletSilent bool) (all []candidate, first int32) {
	first = math.MaxInt32
	for i := range pods {
		pod := &pods[i]
		behavior, order := behaviorOf(pod.Labels, namespaces[pod.Namespace], rules)
		cannotEnd := kubeletSilent && pod.DeletionTimestamp != nil
		if behavior == Skip || childcluster.PodDead(pod) || cannotEnd {
			continue
		}
		all = append(all, candidate{pod: pod, behavior: behavior, order: order})
		first = min(first, order)
	}
	return all, first
}

// namespaceLabels returns the labels of the child cluster's namespaces, if a rule selects by them.
func namespaceLabels(ctx context.Context, connection *childcluster.Connection, rules []Rule) (map[string]labels.Set, error) {
	if !slices.ContainsFunc(rules, func(r Rule) bool {
		return slices.ContainsFunc(r.Pods, func(s PodSelector) bool { return !s.Namespace.Empty() })
	}) {
		return nil, nil
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("NamespaceList"))
	err := connection.Do(ctx, func(ctx context.Context) error { return connection.Client.List(ctx, list) })
	if err != nil {
		return nil, fmt.Errorf("listing the namespaces that MachineDrainRules select: %w", err)
	}
	namespaces := make(map[string]labels.Set, len(list.Items))
	for i := range list.Items {
		namespaces[list.Items[i].Name] = list.Items[i].Labels
	}
	return namespaces, nil
}
