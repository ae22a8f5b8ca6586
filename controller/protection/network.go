package protection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// HostAccessLabel with the value "allowed" exempts a namespace from the admission policies.
const HostAccessLabel = "5spot.finos.org/host-access"

// parallelLists limits the requests for DaemonSets that one read has under way.
const parallelLists = 4

var errNamespaces = errors.New("listing namespaces")

// SystemNamespaces returns the namespaces that the admission policies exempt without a label.
func SystemNamespaces() []string {
	return []string{metav1.NamespaceSystem, "k0s-system", reclaim.Namespace}
}

// PodNetwork is what the DaemonSets of a child cluster show about the network of its pods.
type PodNetwork struct {
	Router k0smotron.Router
	// Plugin is a network plugin other than kube-router, or "". DaemonSet is the one that runs it.
	Plugin    k0smotron.Plugin
	DaemonSet types.NamespacedName
	// NoEgress is true if kube-router may not masquerade the traffic of pods.
	NoEgress bool
	AdminAPI k0smotron.AdminAPI
	// DeletesRules is true if kube-router is known to delete firewall rules of the owner.
	DeletesRules bool
}

// Lister lists objects of a child cluster.
type Lister interface {
	Namespaces(ctx context.Context, labelSelector string) ([]corev1.Namespace, error)
	DaemonSets(ctx context.Context, namespace string) ([]appsv1.DaemonSet, error)
}

// ReadNetwork examines the DaemonSets of all namespaces that may run privileged pods. It lists no others,
// so a tenant cannot keep machines out, not even with a list that is too large. If the error is Forbidden,
// the result has what could be read.
func ReadNetwork(ctx context.Context, lister Lister) (PodNetwork, error) {
	namespaces, err := privilegedNamespaces(ctx, lister)
	parts, errs := make([]PodNetwork, len(namespaces)), make([]error, len(namespaces))
	var group errgroup.Group
	group.SetLimit(parallelLists)
	for i, namespace := range namespaces {
		group.Go(func() error {
			var daemonSets []appsv1.DaemonSet
			daemonSets, errs[i] = lister.DaemonSets(ctx, namespace)
			parts[i] = networkOf(namespace, daemonSets)
			return nil
		})
	}
	_ = group.Wait() // errs has the errors
	errs = append(errs, err)
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil && !apierrors.IsForbidden(err) }); i >= 0 {
		return PodNetwork{}, errs[i]
	}
	return merge(parts), cmp.Or(errs...)
}

// privilegedNamespaces returns SystemNamespaces even with an error. A namespace without either label gets no
// new pods.
func privilegedNamespaces(ctx context.Context, lister Lister) ([]string, error) {
	names := SystemNamespaces()
	namespaces, err := lister.Namespaces(ctx, reclaim.PodSecurityLabel+" notin (baseline,restricted)")
	if err != nil {
		return names, fmt.Errorf("%w: %w", errNamespaces, err)
	}
	for _, namespace := range namespaces {
		privileged := namespace.Labels[HostAccessLabel] == "allowed" || namespace.Labels[reclaim.PodSecurityLabel] == "privileged"
		if privileged && !slices.Contains(SystemNamespaces(), namespace.Name) {
			names = append(names, namespace.Name)
		}
	}
	return names, nil
}

// networkOf examines one namespace. A kube-router that runs the network outside kube-system has to be
// declared with KubeRouterAnnotation.
func networkOf(namespace string, daemonSets []appsv1.DaemonSet) PodNetwork {
	network := PodNetwork{
		Router: k0smotron.RouterOf(daemonSets), AdminAPI: k0smotron.AdminAPIOf(daemonSets), DeletesRules: k0smotron.DeletesOwnersRules(daemonSets),
	}
	if network.Router == k0smotron.RouterRunsNetwork && namespace != metav1.NamespaceSystem {
		network.Router = k0smotron.RouterNotSeen
	}
	for i := range daemonSets {
		daemonSet := &daemonSets[i]
		network.NoEgress = network.NoEgress || k0smotron.LacksPodEgress(daemonSet)
		if plugin := k0smotron.OtherPlugin(daemonSet); plugin != "" && network.Plugin == "" {
			network.Plugin, network.DaemonSet = plugin, types.NamespacedName{Namespace: printable(namespace), Name: printable(daemonSet.Name)}
		}
	}
	return network
}

// printable returns a name from a child cluster in a form that is safe in a message and in a command.
func printable(name string) string {
	if len(validation.IsDNS1123Subdomain(name)) > 0 {
		return "UNKNOWN"
	}
	return name
}

// merge keeps the first Router and the first Plugin, so kube-system takes precedence.
func merge(parts []PodNetwork) (all PodNetwork) {
	for _, part := range parts {
		all.Router, all.NoEgress = cmp.Or(all.Router, part.Router), all.NoEgress || part.NoEgress
		all.Plugin, all.DaemonSet = cmp.Or(all.Plugin, part.Plugin), cmp.Or(all.DaemonSet, part.DaemonSet)
		all.AdminAPI, all.DeletesRules = max(all.AdminAPI, part.AdminAPI), all.DeletesRules || part.DeletesRules
	}
	return all
}
