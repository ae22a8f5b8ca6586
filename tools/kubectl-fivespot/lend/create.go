package lend

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// strict makes the API server reject an unknown field instead of dropping it.
const strict = client.FieldValidation(metav1.FieldValidationStrict)

// Validate compares machines with those of the namespace, and has the API server validate them. It
// changes nothing in the cluster. A machine that exists with the same address is no error, so that an
// inventory can be used again after it has grown, unless that machine is being deleted.
func Validate(ctx context.Context, c client.Client, namespace string, machines []*Machine) error {
	fleet := &unstructured.UnstructuredList{}
	fleet.SetAPIVersion(apiVersion)
	fleet.SetKind(kind + "List")
	if err := c.List(ctx, fleet, client.InNamespace(namespace)); err != nil {
		return err
	}
	byName, byEndpoint := map[string]Model{}, map[string]string{}
	for _, sm := range fleet.Items {
		byName[sm.GetName()], byEndpoint[Model{&sm}.endpoint()] = Model{&sm}, sm.GetName()
	}
	var errs []error
	for _, m := range machines {
		var err error
		stored, exists := byName[m.GetName()]
		other, addressInUse := byEndpoint[m.endpoint()]
		switch {
		case exists && stored.GetDeletionTimestamp() != nil:
			err = fmt.Errorf("%s is being deleted; wait until it is gone, and then lend it again", m.GetName())
		case exists && stored.endpoint() == m.endpoint():
			m.Model, m.Exists = stored, true
		case exists:
			err = fmt.Errorf("%s exists with the address %s; if this is another host, choose another name; "+
				"if it is the same host, give that address, or change it with kubectl -n %s edit sm %[1]s --field-manager=5spot, or in Git",
				m.GetName(), stored.endpoint(), m.GetNamespace())
		case addressInUse && byName[other].GetDeletionTimestamp() != nil:
			err = fmt.Errorf("%s has the same address as %s, which is being deleted; wait until %[2]s is gone", m.GetName(), other)
		case addressInUse:
			err = m.sameAddress(other)
		default:
			err = m.Create(ctx, client.NewDryRunClient(c))
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s%w", m.host.Origin, err))
		}
	}
	return errors.Join(errs...)
}

// Create creates the Secret, unless it exists with the same key, and the ScheduledMachine.
func (m *Machine) Create(ctx context.Context, c client.Client) error {
	if err := m.provideSecret(ctx, c); err != nil {
		return err
	}
	return c.Create(ctx, m.DeepCopy(), strict, creator)
}

func (m *Machine) provideSecret(ctx context.Context, c client.Client) error {
	name := m.Field(keySecret)
	if name == "" {
		return nil
	}
	stored := newObject("v1", "Secret", m.GetNamespace(), name)
	switch err := c.Get(ctx, client.ObjectKeyFromObject(stored), stored); {
	case m.Secret == nil && apierrors.IsNotFound(err):
		return fmt.Errorf("the Secret %s of %s does not exist; give --ssh-key FILE or --ssh-secret NAME", name, m.GetName())
	case m.Secret == nil: // using a Secret needs no permission to read it
		return nil
	case err != nil:
		if err := c.Create(ctx, m.Secret.DeepCopy()); !apierrors.IsAlreadyExists(err) {
			return err
		}
		return secretConflict(name, "already exists and could not be read", true)
	case inventory.SameKey(keyOf(stored), keyOf(m.Secret)):
		return nil
	case inventory.ValidateKey(keyOf(stored)) != nil:
		return secretConflict(name, `has no usable private key under "value"`, false)
	}
	return secretConflict(name, "holds a different SSH key", true)
}

// secretConflict returns the error for an existing Secret that prevents storing a new key. It never
// advises deleting the Secret: even if no ScheduledMachine uses it, a RemoteMachine or a pool may.
func secretConflict(name, state string, mayHaveKey bool) error {
	var useStored string
	if mayHaveKey {
		useStored = "to use the stored key, replace ssh-key with ssh-secret " + name + "; "
	}
	return fmt.Errorf("the Secret %s %s, but keep it, because other machines may need it; %s"+
		"to use the new key, put it in another Secret and name that with ssh-secret: see %s", name, state, useStored, NewKeyGuide)
}

// Open opens the schedule of an existing machine until a time.
func (m *Machine) Open(ctx context.Context, c client.Client, until time.Time) error {
	change := Model{&unstructured.Unstructured{Object: map[string]any{}}}
	if err := change.Set(map[string]any{openUntil: until.UTC().Format(time.RFC3339)}); err != nil {
		return err
	}
	patch, err := json.Marshal(change.Object)
	if err != nil {
		return err
	}
	return c.Patch(ctx, m.Unstructured, client.RawPatch(types.MergePatchType, patch), strict)
}
