package protection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/childcluster"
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

// Read asks the API server of a child cluster. All its requests together have the time of one call.
func Read(ctx context.Context, connection *childcluster.Connection) (child Child) {
	if err := connection.Do(ctx, func(ctx context.Context) error {
		child = read(ctx, connection.Client)
		return nil
	}); err != nil {
		return Unread(err)
	}
	return child
}

func read(ctx context.Context, c client.Reader) Child {
	policies := Policies()
	errs := make([]error, len(policies))
	var group sync.WaitGroup
	for i, policy := range policies {
		group.Go(func() { errs[i] = policy.verify(ctx, c) })
	}
	network, err := ReadNetwork(ctx, clientLister{c})
	group.Wait()
	return Child{PolicyErr: mostCertain(errs), PodNetwork: network, RouterErr: err}
}

// clientLister is the Lister of the controller.
type clientLister struct{ client.Reader }

func (c clientLister) Namespaces(ctx context.Context, labelSelector string) ([]corev1.Namespace, error) {
	selector, err := labels.Parse(labelSelector)
	if err != nil {
		return nil, err
	}
	var list corev1.NamespaceList
	err = c.List(ctx, &list, client.MatchingLabelsSelector{Selector: selector})
	return list.Items, err
}

func (c clientLister) DaemonSets(ctx context.Context, namespace string) ([]appsv1.DaemonSet, error) {
	var list appsv1.DaemonSetList
	err := c.List(ctx, &list, client.InNamespace(namespace))
	return list.Items, err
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
