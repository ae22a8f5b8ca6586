package check

import (
	"cmp"
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"5spot.finos.org/node-reclaim/controller/capi"
)

// manager is a controller of Cluster API or k0smotron.
type manager struct {
	product string
	// role is the value of k0smotron's --enable-controller, or "" for Cluster API.
	role string
	// kind is served if the manager is installed.
	kind   schema.GroupKind
	level  Level
	effect string
}

func managers() []manager {
	const stuck = "no machine joins or is cleaned"
	return []manager{
		{"Cluster API", "", schema.GroupKind{Group: capi.Group, Kind: "Machine"}, Error, stuck},
		{"k0smotron", "infrastructure", schema.GroupKind{Group: "infrastructure." + capi.Group, Kind: "RemoteMachine"}, Error, stuck},
		{"k0smotron", "bootstrap", schema.GroupKind{Group: "bootstrap." + capi.Group, Kind: "K0sWorkerConfig"}, Error, stuck},
		{"k0smotron", "control-plane", schema.GroupKind{Group: "controlplane." + capi.Group, Kind: "K0smotronControlPlane"}, Warning,
			"control planes are not created or changed"},
	}
}

func (m manager) runsIn(d *appsv1.Deployment) bool {
	if m.role == "" {
		return d.Labels[providerLabel] == "cluster-api"
	}
	isK0smotron := strings.Contains(d.Labels[providerLabel], "k0smotron") || d.Labels["app.kubernetes.io/part-of"] == "k0smotron"
	return isK0smotron && slices.Contains([]string{"", "all", m.role}, setting(d, "enable-controller"))
}

// managers reports the controllers of Cluster API and k0smotron that have no ready pod.
func (c *Checker) managers(ctx context.Context) (found []Finding) {
	var deployments []appsv1.Deployment
	for _, selector := range []string{providerLabel, "!" + providerLabel + ",app.kubernetes.io/part-of=k0smotron"} {
		list, err := c.API.AppsV1().Deployments("").List(ctx, metav1.ListOptions{LabelSelector: selector})
		if err != nil {
			return unchecked("Deployments", err)
		}
		deployments = append(deployments, list.Items...)
	}
	for _, m := range managers() {
		if _, err := c.Client.RESTMapper().RESTMapping(m.kind); err == nil { // otherwise reported with the providers
			found = append(found, c.manager(ctx, m, deployments)...)
		}
	}
	return found
}

func (c *Checker) manager(ctx context.Context, m manager, all []appsv1.Deployment) []Finding {
	own := slices.DeleteFunc(slices.Clone(all), func(d appsv1.Deployment) bool { return !m.runsIn(&d) })
	switch {
	case slices.ContainsFunc(own, func(d appsv1.Deployment) bool { return d.Status.ReadyReplicas > 0 }):
		return nil
	case m.level != Error && !slices.ContainsFunc(own, func(d appsv1.Deployment) bool { return setting(&d, "enable-controller") == m.role }):
		return nil // it is optional, or its Deployment is reported as an error
	case len(own) == 0:
		return warning("no Deployment of "+m.product+" was found; unless it runs elsewhere, "+m.effect, "kubectl get deployments -A -l "+providerLabel)
	}
	d := &own[0]
	cause, next := c.whyNotReady(ctx, d)
	return []Finding{{Level: m.level, Next: next,
		Message: m.product + " has no ready pod of " + d.Name + " (" + cause + "), so " + m.effect}}
}

func (c *Checker) whyNotReady(ctx context.Context, d *appsv1.Deployment) (cause, next string) {
	if ptr.Deref(d.Spec.Replicas, 1) == 0 {
		return "scaled to 0", "kubectl -n " + d.Namespace + " scale deployment " + d.Name + " --replicas=1"
	}
	pods, err := c.API.CoreV1().Pods(d.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(d.Spec.Selector)})
	switch {
	case err != nil:
		cause = "its pods cannot be read"
	case len(pods.Items) == 0:
		cause = "none exists"
	default:
		cause, next = whyNoneIsReady(pods.Items, c.Now)
	}
	return cmp.Or(cause, "it is starting"), cmp.Or(next, "kubectl -n "+d.Namespace+" describe replicasets,pods")
}
