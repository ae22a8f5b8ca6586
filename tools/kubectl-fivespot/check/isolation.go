package check

import (
	"context"
	"slices"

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
	if !slices.ContainsFunc(machines, k0smotron.FiltersPods) {
		return nil
	}
	router := k0smotron.RouterNotSeen
	list, err := child.api.AppsV1().DaemonSets(metav1.NamespaceSystem).List(ctx, metav1.ListOptions{})
	if err == nil {
		router = k0smotron.RouterOf(list.Items)
	}
	for _, sm := range machines {
		switch gap := protection.Network(sm, router, err); {
		case gap == nil:
		case gap.Reason == "":
			return child.unchecked("DaemonSets", err)
		default:
			found = append(found, about(keepsOut(gap), c.name(sm.Namespace, sm.Name))...)
		}
	}
	return found
}

// keepsOut returns the finding for a gap that prevents joins.
func keepsOut(gap *protection.Gap) []Finding {
	return failure("cannot join: "+gap.Cause, gap.Remedy)
}
