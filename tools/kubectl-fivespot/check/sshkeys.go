package check

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/lend"
)

// RotationGuide is the section of the manual that explains how to replace an SSH key.
const RotationGuide = lend.RotationGuide

// sshKey checks the Secret in the spec.
func (c *Checker) sshKey(ctx context.Context, sm *machine) []Finding {
	const create = "kubectl create secret generic SECRET --from-file=value=KEY" + inNamespace
	const replace = "keep the Secret, which may still be needed; correct sshKeyRef, or put a private key in a new Secret: see " + lend.NewKeyGuide
	address, name := sshOf(sm)
	if address == "" {
		return nil
	}
	if name == "" {
		return failure("no SSH key Secret is configured", "set spec.infrastructureSpec.spec.sshKeyRef.name")
	}
	key, err := c.readKey(ctx, sm.Namespace, name)
	switch {
	case apierrors.IsNotFound(err):
		return failure("the Secret of sshKeyRef does not exist", create)
	case err != nil:
		return unreadable("Secrets", err)
	case len(key) == 0:
		return failure("the Secret "+word(name)+` has no data under the key "value"`, replace)
	}
	if err := inventory.ValidateKey(key); err != nil {
		return failure("the Secret "+word(name)+" has no usable key: "+err.Error(), replace)
	}
	return ok("the Secret has a private key")
}

// sshKeyInUse checks the Secret of an existing RemoteMachine, if it is not the one in the spec. A
// RemoteMachine keeps the Secret with which it was created, and k0smotron needs it for the clean-up.
func (c *Checker) sshKeyInUse(ctx context.Context, sm *machine) []Finding {
	remote, err := c.remoteMachine(ctx, sm)
	switch {
	case apierrors.IsNotFound(err), apierrors.IsForbidden(err), meta.IsNoMatchError(err):
		return nil
	case err != nil:
		return unchecked("RemoteMachines", err)
	}
	_, name := loginOf(remote)
	_, inSpec := sshOf(sm)
	if name == "" || name == inSpec {
		return nil
	}
	const next = "restore the key, or name another Secret in the RemoteMachine: see " + RotationGuide
	uses := "the RemoteMachine uses the Secret " + word(name)
	switch key, err := c.readKey(ctx, sm.Namespace, name); {
	case apierrors.IsNotFound(err):
		return failure(uses+", which does not exist, so the host cannot be cleaned", next)
	case apierrors.IsForbidden(err):
		return nil // sshKey reports the missing permission
	case err != nil:
		return unreadable("Secrets", err)
	case inventory.ValidateKey(key) != nil:
		return failure(uses+`, which has no usable private key under "value", so the host cannot be cleaned`, next)
	case inSpec == "":
		return nil // a pool has its own Secrets
	}
	return ok("the RemoteMachine still uses the Secret " + word(name) + ", which has a private key")
}

// remoteMachine reads the RemoteMachine of a machine. It uses the preferred version, because the API
// server warns about a deprecated one.
func (c *Checker) remoteMachine(ctx context.Context, sm *machine) (*unstructured.Unstructured, error) {
	mapping, err := c.Client.RESTMapper().RESTMapping(schema.GroupKind{Group: "infrastructure." + capi.Group, Kind: "RemoteMachine"})
	if err != nil {
		return nil, err
	}
	key := client.ObjectKeyFromObject(sm)
	if ref := sm.Status.InfrastructureRef; ref != nil && ref.Name != "" {
		key.Name = ref.Name
	}
	remote := &unstructured.Unstructured{}
	remote.SetGroupVersionKind(mapping.GroupVersionKind)
	return remote, c.Client.Get(ctx, key, remote)
}

func (c *Checker) readKey(ctx context.Context, namespace, name string) ([]byte, error) {
	secret := &corev1.Secret{}
	err := c.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret)
	return secret.Data["value"], err
}
