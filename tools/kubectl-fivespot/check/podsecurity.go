package check

import (
	"context"
	"time"

	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/api/v1alpha1"
)

const enforcePodSecurity = "first label the namespaces of your workloads, including default, or their new pods are rejected " +
	"(SECURITY.md#pods-are-not-root-on-workstations); then, " + forChild + "kubectl apply --server-side -f install-pod-security.yaml" + childKubeconfig

// podSecurity returns nothing if a child cluster refuses pods in namespaces without Pod Security.
func podSecurity(ctx context.Context, api kubernetes.Interface) []Finding {
	switch found := policies(ctx, api, "pod-security", enforcePodSecurity); {
	case found[0].Level == OK:
		return nil
	case found[0].Next != enforcePodSecurity:
		return found // the policies cannot be read
	}
	return warning("Pod Security is not enforced, so pods can be root on workstations", enforcePodSecurity)
}

// PodSecurity returns a warning about the child cluster of a machine, or "" if that enforces Pod
// Security. It needs only c.Client.
func (c *Checker) PodSecurity(ctx context.Context, sm *v1alpha1.ScheduledMachine, timeout time.Duration) string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	of := childOf(sm)
	found := c.onChild(ctx, of, timeout, func(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
		return podSecurity(ctx, api), nil
	})
	switch {
	case len(found) == 0:
		return ""
	case found[0].Next == enforcePodSecurity:
		return "cluster " + of.name + ": " + found[0].Message + "; " + found[0].Next
	}
	return "cluster " + of.name + " could not be checked for Pod Security, without which pods can be root on workstations; run kubectl fivespot check -n " + of.namespace
}
