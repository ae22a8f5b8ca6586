package childcluster

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The kubeconfig Secret, as Cluster API writes it.
const (
	SecretType   = "cluster.x-k8s.io/secret"
	SecretKey    = "value"
	secretSuffix = "-kubeconfig"
)

// StripSecret is the transform function of the informer for Secrets of type SecretType. It keeps
// the kubeconfig and removes the data of all other Secrets: CA keys and bootstrap data have the
// same type, and must not be in the controller's memory.
func StripSecret(obj any) (any, error) {
	secret, ok := obj.(*corev1.Secret)
	if !ok {
		return obj, nil // a tombstone
	}
	stripped := &corev1.Secret{
		Namespace: secret.Namespace, Name: secret.Name, UID: secret.UID, ResourceVersion: secret.ResourceVersion,
		Type: secret.Type,
	}
	if strings.HasSuffix(secret.Name, secretSuffix) {
		stripped.Data = map[string][]byte{SecretKey: secret.Data[SecretKey]}
	}
	return stripped, nil
}

// secretError is returned for a Secret without a kubeconfig. Its text is constant for one state of
// the Secret.
type secretError struct{ text string }

func (e *secretError) Error() string { return e.text }

// kubeconfig returns the content of a child cluster's kubeconfig Secret. An error that is not a
// secretError is one of the management cluster.
func (c *Cache) kubeconfig(ctx context.Context, key ClusterKey) ([]byte, error) {
	if name, field, ok := key.secretRef(); ok {
		return c.referenced(ctx, types.NamespacedName{Namespace: key.Namespace, Name: name}, field)
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: key.Namespace, Name: key.Name + secretSuffix}
	err := c.secrets.Get(ctx, name, secret)
	switch {
	case apierrors.IsNotFound(err):
		return nil, &secretError{fmt.Sprintf("secret %s does not exist or is not of type %s; Cluster API writes it when the control plane is up. "+
			"If you have created it yourself, name it in spec.kubeconfigSecretRef.name", name, SecretType)}
	case err != nil:
		return nil, fmt.Errorf("reading secret %s: %w", name, err)
	case secret.Type != SecretType:
		return nil, &secretError{fmt.Sprintf("secret %s has type %q, not %s; keep it, and name it in spec.kubeconfigSecretRef.name", name, secret.Type, SecretType)}
	case len(secret.Data[SecretKey]) == 0:
		return nil, &secretError{fmt.Sprintf("secret %s has no data under the key %q", name, SecretKey)}
	}
	return secret.Data[SecretKey], nil
}

// referenced reads the kubeconfig that spec.kubeconfigSecretRef names. It lists by name, because
// the controller's role has no verb get for Secrets.
func (c *Cache) referenced(ctx context.Context, name types.NamespacedName, key string) ([]byte, error) {
	var found corev1.SecretList
	switch err := c.Live.List(ctx, &found, client.InNamespace(name.Namespace), client.MatchingFields{"metadata.name": name.Name}); {
	case err != nil:
		return nil, fmt.Errorf("reading secret %s: %w", name, err)
	case len(found.Items) == 0:
		return nil, &secretError{fmt.Sprintf("secret %s does not exist; create it or correct spec.kubeconfigSecretRef.name", name)}
	case len(found.Items[0].Data[key]) == 0:
		return nil, &secretError{fmt.Sprintf("secret %s has no data under the key %q; correct spec.kubeconfigSecretRef.key", name, key)}
	}
	return found.Items[0].Data[key], nil
}
