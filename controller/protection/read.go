package protection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Policy names a ValidatingAdmissionPolicy, and the binding that makes it deny requests.
type Policy struct{ Name, Binding string }

// Policies returns the policies that deploy/admission/pod-security enforces.
func Policies() []Policy {
	return []Policy{
		{"pod-security.5spot.finos.org", "pod-security-enforced.5spot.finos.org"},
		{"pod-addresses.5spot.finos.org", "pod-addresses.5spot.finos.org"},
		{"service-addresses.5spot.finos.org", "service-addresses.5spot.finos.org"},
	}
}

// read asks the API server, because a watch would need more permissions. It looks for kube-router only
// in kube-system, because a tenant can create a DaemonSet with that name elsewhere.
func read(ctx context.Context, c client.Reader) Child {
	policies := Policies()
	errs := make([]error, len(policies))
	var group sync.WaitGroup
	for i, policy := range policies {
		group.Go(func() { errs[i] = policy.verify(ctx, c) })
	}
	var daemonSets appsv1.DaemonSetList
	err := c.List(ctx, &daemonSets, client.InNamespace(metav1.NamespaceSystem))
	group.Wait()
	return Child{PolicyErr: mostCertain(errs), Router: k0smotron.RouterOf(daemonSets.Items), RouterErr: err}
}

func (p Policy) verify(ctx context.Context, c client.Reader) error {
	var binding admissionv1.ValidatingAdmissionPolicyBinding
	err := c.Get(ctx, client.ObjectKey{Name: p.Binding}, &binding)
	if err == nil {
		err = c.Get(ctx, client.ObjectKey{Name: p.Name}, &admissionv1.ValidatingAdmissionPolicy{})
	}
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	if err != nil || !slices.Contains(binding.Spec.ValidationActions, admissionv1.Deny) {
		return fmt.Errorf("the admission policy %s is %w", p.Name, ErrNotEnforced)
	}
	return nil
}

// mostCertain returns the first error that needs a person, or else the others.
func mostCertain(errs []error) error {
	for _, err := range errs {
		if errors.Is(err, ErrNotEnforced) || apierrors.IsForbidden(err) {
			return err
		}
	}
	return errors.Join(errs...)
}
