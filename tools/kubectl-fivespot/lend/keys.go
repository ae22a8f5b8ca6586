package lend

import (
	"context"
	"encoding/base64"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// RotationGuide is the section of the manual that explains how to replace an SSH key.
const RotationGuide = "docs/start/workstation.md#rotate-an-ssh-key"

// NewKeyGuide is the section that explains how to give a host a new Secret, without changing the old one.
const NewKeyGuide = "docs/start/workstation.md#give-one-host-a-new-key"

// parallelReads is the number of Secrets that are read at a time.
const parallelReads = 16

// IgnoredKeys has the SSH keys that were given for existing machines, by the name of the Secret that
// such a machine uses. These keys are not stored.
type IgnoredKeys map[string][][]byte

// IgnoredKeysOf returns the ignored keys of machines that Validate has seen.
func IgnoredKeysOf(machines []*Machine) IgnoredKeys {
	keys := IgnoredKeys{}
	for _, m := range machines {
		if name := m.Field(keySecret); m.Exists && m.Secret != nil && name != "" {
			keys[name] = append(keys[name], keyOf(m.Secret))
		}
	}
	return keys
}

// keyOf returns the data that k0smotron reads from a Secret.
func keyOf(secret *unstructured.Unstructured) []byte {
	encoded, _, _ := unstructured.NestedString(secret.Object, "data", "value")
	key, _ := base64.StdEncoding.DecodeString(encoded) // build or the API server has encoded it
	return key
}

// Compare returns the sorted names of the Secrets that hold another key, and of those that do not
// exist. It skips a Secret that it cannot read, because lending needs no permission for that.
func (keys IgnoredKeys) Compare(ctx context.Context, c client.Reader, namespace string) (different, missing []string) {
	names := slices.Sorted(maps.Keys(keys))
	secrets, errs := make([]corev1.Secret, len(names)), make([]error, len(names))
	var group errgroup.Group
	group.SetLimit(parallelReads)
	for i, name := range names {
		group.Go(func() error {
			errs[i] = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, &secrets[i])
			return nil
		})
	}
	_ = group.Wait() // errs has the errors
	for i, name := range names {
		differs := func(key []byte) bool { return !inventory.SameKey(key, secrets[i].Data["value"]) }
		switch {
		case apierrors.IsNotFound(errs[i]):
			missing = append(missing, name)
		case errs[i] == nil && slices.ContainsFunc(keys[name], differs):
			different = append(different, name)
		}
	}
	return different, missing
}
