package check

import (
	"context"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/protection"
)

const enforcePodSecurity = "first label the namespaces of your workloads, including default, or their new pods are rejected " +
	"(SECURITY.md#pods-are-not-root-on-workstations); then, " + forChild +
	"kubectl apply --server-side -f install-child.yaml -f install-pod-security.yaml" + childKubeconfig

// podSecurity returns nothing if a child cluster enforces the policies of install-pod-security.yaml.
// Their absence is an error if it keeps one of the machines out.
func podSecurity(ctx context.Context, api kubernetes.Interface, machines []*machine) []Finding {
	required := slices.ContainsFunc(machines, protection.DependsOnChild)
	missing, err := missingPolicies(ctx, api, "pod-security")
	which := " (missing: " + strings.Join(missing, ", ") + ")"
	switch {
	case required && apierrors.IsForbidden(err):
		return keepsOut(protection.ForbiddenPolicies())
	case err != nil:
		return unreadable("admission policies", err)
	case len(missing) == 0:
		return nil
	case required:
		return failure("Pod Security is not enforced, so machines with an owner do not join"+which, enforcePodSecurity)
	}
	return warning("Pod Security is not enforced, so pods can be root on the hosts or use their addresses"+which, enforcePodSecurity)
}

// PodSecurity returns a warning about the child cluster of a machine, or "" if that enforces Pod
// Security. It needs only c.Client.
func (c *Checker) PodSecurity(ctx context.Context, sm *v1beta1.ScheduledMachine, timeout time.Duration) string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	of := childOf(sm)
	found := c.onChild(ctx, of, timeout, func(ctx context.Context, api kubernetes.Interface) ([]Finding, error) {
		return podSecurity(ctx, api, []*machine{sm}), nil
	})
	switch {
	case len(found) == 0:
		return ""
	case found[0].Next == enforcePodSecurity:
		return "cluster " + of.name + ": " + found[0].Message + "; " + found[0].Next
	}
	return "cluster " + of.name + " could not be checked for Pod Security, without which workstations do not join; run kubectl fivespot check -n " + of.namespace
}
