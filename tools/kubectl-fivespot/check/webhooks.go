package check

import (
	"context"
	"fmt"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// lentNodes returns the names that the Nodes of a child cluster's machines have or will have.
func (c *Checker) lentNodes(of child) (names []string) {
	for _, sm := range c.machines {
		if sm.Namespace != of.namespace || sm.Spec.ClusterName != of.name {
			continue
		}
		if names = append(names, sm.Name); sm.Status.NodeRef != nil {
			names = append(names, sm.Status.NodeRef.Name)
		}
	}
	return names
}

// webhooks finds a deadlock: the agent cannot be installed without the webhook, and the webhook's
// pods get no lent Node without an agent. installer has the labels of the installer's pods.
func webhooks(ctx context.Context, api kubernetes.Interface, installer labels.Set, lent []string) (found []Finding) {
	hooks, err := listWebhooks(ctx, api)
	if err != nil {
		return unreadable("admission webhooks", err)
	}
	namespace, err := api.CoreV1().Namespaces().Get(ctx, reclaim.Namespace, metav1.GetOptions{})
	if err != nil {
		return unreadable("Namespaces", err)
	}
	for _, hook := range hooks {
		if hook.ClientConfig.Service == nil || !blocks(hook, namespace.Labels, installer) {
			continue
		}
		if stays, err := runsElsewhere(ctx, api, hook.ClientConfig.Service, lent); err != nil {
			return append(found, unreadable("the Services of webhooks", err)...)
		} else if !stays {
			found = append(found, warning(fmt.Sprintf("the webhook %.100q fails closed and has no pod outside lent Nodes, so no agent starts once those Nodes have left", hook.Name),
				"run it on a Node that is not lent, or exempt Nodes and the namespace "+reclaim.Namespace)...)
		}
	}
	return found
}

// listWebhooks also returns the mutating webhooks, with the fields that matter here.
func listWebhooks(ctx context.Context, api kubernetes.Interface) (hooks []admissionv1.ValidatingWebhook, _ error) {
	validating, err := api.AdmissionregistrationV1().ValidatingWebhookConfigurations().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	mutating, err := api.AdmissionregistrationV1().MutatingWebhookConfigurations().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, configuration := range validating.Items {
		hooks = append(hooks, configuration.Webhooks...)
	}
	for _, configuration := range mutating.Items {
		for _, h := range configuration.Webhooks {
			hooks = append(hooks, admissionv1.ValidatingWebhook{
				Name: h.Name, ClientConfig: h.ClientConfig, Rules: h.Rules, FailurePolicy: h.FailurePolicy,
				NamespaceSelector: h.NamespaceSelector, ObjectSelector: h.ObjectSelector,
			})
		}
	}
	return hooks, nil
}

// blocks reports whether the installer's pods cannot be created, or Nodes cannot be written, while
// a webhook does not answer. It assumes that its matchConditions are true.
func blocks(hook admissionv1.ValidatingWebhook, namespace, installer labels.Set) bool {
	covers := func(resource string, operations ...admissionv1.OperationType) bool {
		return slices.ContainsFunc(hook.Rules, func(rule admissionv1.RuleWithOperations) bool {
			return hasAny(rule.APIGroups, "", "*") && hasAny(rule.Resources, resource, "*", "*/*") && hasAny(rule.Operations, append(operations, "*")...)
		})
	}
	pods := covers("pods", admissionv1.Create) && selects(hook.NamespaceSelector, namespace) && selects(hook.ObjectSelector, installer)
	nodes := covers("nodes", admissionv1.Create, admissionv1.Update) && selects(hook.ObjectSelector, nil)
	return !ptr.Equal(hook.FailurePolicy, new(admissionv1.Ignore)) && (pods || nodes)
}

func hasAny[T comparable](list []T, wanted ...T) bool {
	return slices.ContainsFunc(list, func(item T) bool { return slices.Contains(wanted, item) })
}

func selects(selector *metav1.LabelSelector, object labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return selector == nil || err != nil || parsed.Matches(object)
}

// runsElsewhere reports whether a Service has an endpoint that is not on a lent Node.
func runsElsewhere(ctx context.Context, api kubernetes.Interface, ref *admissionv1.ServiceReference, lent []string) (bool, error) {
	service, err := api.CoreV1().Services(ref.Namespace).Get(ctx, ref.Name, metav1.GetOptions{})
	if err != nil || service.Spec.Type == corev1.ServiceTypeExternalName {
		return err == nil, client.IgnoreNotFound(err)
	}
	list, err := api.DiscoveryV1().EndpointSlices(ref.Namespace).List(ctx, metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + ref.Name})
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(list.Items, func(slice discoveryv1.EndpointSlice) bool {
		return slices.ContainsFunc(slice.Endpoints, func(e discoveryv1.Endpoint) bool { return !slices.Contains(lent, ptr.Deref(e.NodeName, "")) })
	}), nil
}
