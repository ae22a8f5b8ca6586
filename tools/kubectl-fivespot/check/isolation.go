package check

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
	"5spot.finos.org/node-reclaim/controller/protection"
)

// isolation warns about machines whose pods can read the owner's files. Files instead of Full is how
// a platform allows the owner's networks.
func isolation(sm *machine) []Finding {
	switch gap := protection.Provider(sm); {
	case gap != nil:
		return keepsOut(gap)
	case !sm.Spec.HasOwner():
		return ok("the owner's files are hidden, or there is no owner")
	case !k0smotron.GetsJoinCheck(sm):
		return warning("spec.hostIsolation applies only to hosts that k0smotron provisions over SSH", "isolate the pods yourself; see docs/concepts/isolation.md")
	case !sm.Spec.Isolation().HidesFiles():
		return warning("pods can reach the owner's files and networks", "set spec.hostIsolation to Full; see docs/concepts/isolation.md")
	}
	return ok("the owner's files are hidden, or there is no owner")
}

// podNetwork names the machines that the cluster's network plugin keeps out, also outside their schedule.
func (c *Checker) podNetwork(ctx context.Context, child cluster, machines []*machine) (found []Finding) {
	if len(machines) == 0 {
		return child.routerBeforeFirstMachine(ctx)
	}
	if !slices.ContainsFunc(machines, protection.DependsOnNetwork) {
		return nil
	}
	network, err := protection.ReadNetwork(ctx, child)
	for _, sm := range machines {
		switch gap := protection.Network(sm, network, err); {
		case gap == nil:
		case gap.Reason == "":
			return child.unchecked("DaemonSets", err)
		default:
			found = append(found, about(keepsOut(gap), c.name(sm.Namespace, sm.Name))...)
		}
	}
	return found
}

// routerBeforeFirstMachine only warns, because the first machine may be exempt.
func (c cluster) routerBeforeFirstMachine(ctx context.Context) []Finding {
	network, err := protection.ReadNetwork(ctx, c)
	if gap := network.RouterGap(); gap != nil {
		return warning("workstations will not join "+c.title()+": "+gap.Cause, gap.Remedy)
	}
	if err != nil {
		return c.unchecked("DaemonSets", err)
	}
	return nil
}

// Namespaces implements protection.Lister.
func (c cluster) Namespaces(ctx context.Context, labelSelector string) ([]corev1.Namespace, error) {
	list, err := c.api.CoreV1().Namespaces().List(ctx, metav1.ListOptions{LabelSelector: labelSelector})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// DaemonSets implements protection.Lister.
func (c cluster) DaemonSets(ctx context.Context, namespace string) ([]appsv1.DaemonSet, error) {
	list, err := c.api.AppsV1().DaemonSets(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// keepsOut returns the finding for a gap that prevents joins.
func keepsOut(gap *protection.Gap) []Finding {
	return failure("cannot join: "+gap.Cause, gap.Remedy)
}
