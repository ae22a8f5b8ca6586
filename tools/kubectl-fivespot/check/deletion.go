package check

import (
	"context"
	"encoding/json"
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/api/reclaim"
)

// apiService has the fields of an APIService that matter here.
type apiService struct {
	Metadata struct{ Name string }
	Spec     struct{ Service *admissionv1.ServiceReference }
	Status   struct{ Conditions []metav1.Condition }
}

// deletion reports what keeps namespaces from being deleted, and so 5-Spot from being installed again.
func (c cluster) deletion(ctx context.Context) []Finding {
	return append(c.terminating(ctx), c.aggregatedAPIs(ctx)...)
}

func (c cluster) terminating(ctx context.Context) []Finding {
	// A kubeconfig with the least rights for the controller may list namespaces, but not get one.
	list, err := c.api.CoreV1().Namespaces().List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + reclaim.Namespace})
	if err != nil {
		return c.unchecked("Namespaces", err)
	}
	if len(list.Items) == 0 || list.Items[0].DeletionTimestamp == nil {
		return nil
	}
	cause, next := "its objects are being deleted", "kubectl describe namespace "+reclaim.Namespace
	for _, condition := range list.Items[0].Status.Conditions {
		switch {
		case condition.Status != corev1.ConditionTrue:
		case condition.Type == corev1.NamespaceDeletionDiscoveryFailure:
			return c.stillTerminating("an aggregated API does not answer", "kubectl get apiservices")
		case condition.Type == corev1.NamespaceFinalizersRemaining:
			cause = "objects in it have finalizers"
		}
	}
	return c.stillTerminating(cause, next)
}

func (c cluster) stillTerminating(cause, next string) []Finding {
	return failure(reclaim.Namespace+" is Terminating in "+c.title()+", so 5-Spot cannot be installed there: "+cause, c.command(next))
}

// aggregatedAPIs reports those that do not answer, or will not once the lent Nodes have left. Kubernetes
// finishes the deletion of a namespace only after every API has confirmed that it is empty.
func (c cluster) aggregatedAPIs(ctx context.Context) (found []Finding) {
	services, err := listAPIServices(ctx, c.api)
	if err != nil {
		return c.unchecked("APIServices", err)
	}
	for _, s := range services {
		name, available := word(s.Metadata.Name), meta.FindStatusCondition(s.Status.Conditions, "Available")
		if s.Spec.Service == nil || available == nil {
			continue
		}
		remedy, next := c.remedyFor(s), c.command("kubectl describe apiservice "+name)
		if available.Status != metav1.ConditionTrue {
			found = append(found, warning(fmt.Sprintf("no namespace of %s can be deleted, because the API %s does not answer (%s); %s",
				c.title(), name, word(available.Reason), remedy), next)...)
		} else if c.runsOnlyOnLentNodes(ctx, s) {
			found = append(found, warning(fmt.Sprintf("the API %s has no pod outside lent Nodes, so no namespace of %s can be deleted once those Nodes have left; %s",
				name, c.title(), remedy), next)...)
		}
	}
	return found
}

func (c cluster) runsOnlyOnLentNodes(ctx context.Context, s apiService) bool {
	if len(c.lent) == 0 {
		return false
	}
	elsewhere, err := runsElsewhere(ctx, c.api, s.Spec.Service, c.lent)
	return err == nil && !elsewhere
}

func (c cluster) remedyFor(s apiService) string {
	const orAsk = ", or ask the team that installed it whether it is still needed"
	switch {
	case c.child == "":
		return "repair its pods" + orAsk
	case s.Spec.Service.Namespace == metav1.NamespaceSystem && s.Spec.Service.Name == "metrics-server":
		return "add a worker that is never lent, or ask the cluster's administrator to start k0s with " +
			"--disable-components=metrics-server and delete the APIService, unless pod autoscaling is needed"
	}
	return "run it on a worker that is never lent" + orAsk
}

// listAPIServices leaves out the built-in APIs and those of CRDs. Its pages are small, because a child
// cluster may only send 64 KiB of JSON.
func listAPIServices(ctx context.Context, api kubernetes.Interface) (all []apiService, _ error) {
	for token := ""; ; {
		body, err := api.Discovery().RESTClient().Get().AbsPath("/apis/apiregistration.k8s.io/v1/apiservices").SetHeader("Accept", "application/json").
			Param("labelSelector", "!kube-aggregator.kubernetes.io/automanaged").Param("limit", "4").Param("continue", token).DoRaw(ctx)
		if err != nil {
			return nil, err
		}
		var page struct {
			Metadata metav1.ListMeta
			Items    []apiService
		}
		if err := json.Unmarshal(body, &page); err != nil {
			return nil, err
		}
		if all, token = append(all, page.Items...), page.Metadata.Continue; token == "" || len(all) >= objectLimit {
			return all, nil
		}
	}
}
