package scheduledmachine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/drain"
)

// rulesTimeout limits the first read of MachineDrainRules, which waits until their informer has
// synced.
const rulesTimeout = time.Second

// machineDrainRule has the fields of Cluster API's MachineDrainRule that the controller reads.
type machineDrainRule struct {
	Spec struct {
		Drain struct {
			Behavior drain.Behavior `json:"behavior"`
			Order    int32          `json:"order"`
		} `json:"drain"`
		Machines []struct {
			Selector        *metav1.LabelSelector `json:"selector"`
			ClusterSelector *metav1.LabelSelector `json:"clusterSelector"`
		} `json:"machines"`
		Pods []struct {
			Selector          *metav1.LabelSelector `json:"selector"`
			NamespaceSelector *metav1.LabelSelector `json:"namespaceSelector"`
		} `json:"pods"`
	} `json:"spec"`
}

// +kubebuilder:rbac:groups=cluster.x-k8s.io,resources=machinedrainrules,verbs=list;watch

// drainRules returns the MachineDrainRules that apply to the Machine, in the order of their names,
// in which Cluster API evaluates them.
func (r *Reconciler) drainRules(ctx context.Context, s *scope) ([]drain.Rule, error) {
	ctx, cancel := context.WithTimeout(ctx, rulesTimeout)
	defer cancel()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(capi.Kind("MachineDrainRule"))
	if err := r.Client.List(ctx, list, client.InNamespace(s.sm.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing MachineDrainRules in %s: %w", s.sm.Namespace, err)
	}
	found := slices.SortedFunc(slices.Values(list.Items), func(a, b unstructured.Unstructured) int { return cmp.Compare(a.GetName(), b.GetName()) })
	var rules []drain.Rule
	for i := range found {
		rule, applies, err := decodeDrainRule(&found[i], s.machine.GetLabels(), s.clusterLabels())
		if err != nil {
			return nil, fmt.Errorf("MachineDrainRule %s/%s: %w", s.sm.Namespace, found[i].GetName(), err)
		}
		if applies {
			rules = append(rules, rule)
		}
	}
	return rules, nil
}

func (s *scope) clusterLabels() labels.Set {
	if s.cluster == nil {
		return nil
	}
	return s.cluster.GetLabels()
}

// decodeDrainRule converts a MachineDrainRule. applies reports whether it selects a Machine and a
// Cluster with these labels.
func decodeDrainRule(object *unstructured.Unstructured, machine, cluster labels.Set) (rule drain.Rule, applies bool, err error) {
	var from machineDrainRule
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &from); err != nil {
		return rule, false, err
	}
	applies = len(from.Spec.Machines) == 0
	for i, m := range from.Spec.Machines {
		machines, clusters, err := selectors(m.Selector, m.ClusterSelector)
		if err != nil {
			return rule, false, fmt.Errorf("spec.machines[%d]: %w", i, err)
		}
		matches := machines.Matches(machine) && clusters.Matches(cluster)
		applies = applies || matches
	}
	switch rule.Behavior = from.Spec.Drain.Behavior; rule.Behavior {
	case drain.Evict:
		rule.Order = from.Spec.Drain.Order
	case drain.Skip, drain.WaitCompleted:
	default:
		return rule, false, fmt.Errorf("spec.drain.behavior: %q is unknown; use Drain, Skip or WaitCompleted", rule.Behavior)
	}
	for i, p := range from.Spec.Pods {
		pods, namespaces, err := selectors(p.Selector, p.NamespaceSelector)
		if err != nil {
			return rule, false, fmt.Errorf("spec.pods[%d]: %w", i, err)
		}
		rule.Pods = append(rule.Pods, drain.PodSelector{Pod: pods, Namespace: namespaces})
	}
	return rule, applies, nil
}

// selectors converts two label selectors. A nil selector selects everything.
func selectors(one, other *metav1.LabelSelector) (labels.Selector, labels.Selector, error) {
	first, err := metav1.LabelSelectorAsSelector(cmp.Or(one, &metav1.LabelSelector{}))
	if err != nil {
		return nil, nil, err
	}
	second, err := metav1.LabelSelectorAsSelector(cmp.Or(other, &metav1.LabelSelector{}))
	return first, second, err
}
