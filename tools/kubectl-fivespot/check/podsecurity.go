package check

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"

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
