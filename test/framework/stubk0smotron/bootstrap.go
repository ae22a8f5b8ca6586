package stubk0smotron

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// reconcileBootstrap creates the data Secret of a K0sWorkerConfig that is owned by a Machine.
func (s *stub) reconcileBootstrap(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	config := newWorkerConfig()
	machine, err := s.readOwned(ctx, req.NamespacedName, config)
	if err != nil || machine == nil || config.GetDeletionTimestamp() != nil || stringField(config, "status", "dataSecretName") != "" {
		return reconcile.Result{}, err
	}
	secret := capiSecret(req.Namespace, req.Name, stringField(machine, "spec", "clusterName"), []byte("#cloud-config\n"))
	secret.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(config, config.GroupVersionKind())}
	if err := s.Create(ctx, secret); client.IgnoreAlreadyExists(err) != nil {
		return reconcile.Result{}, err
	}
	const created = `{"status":{"ready":true,"dataSecretName":%q,"initialization":{"dataSecretCreated":true}}}`
	return reconcile.Result{}, s.Status().Patch(ctx, config, mergePatch(created, secret.Name))
}
