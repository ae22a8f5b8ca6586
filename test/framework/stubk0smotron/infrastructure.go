package stubk0smotron

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// remoteMachineFinalizer is k0smotron's finalizer.
const remoteMachineFinalizer = "remotemachine.k0smotron.io/finalizer"

// infrastructureWorkers is the number of hosts that k0smotron provisions or cleans up at once.
const infrastructureWorkers = 5

// infrastructureReconciler replaces k0smotron's RemoteMachine controller.
type infrastructureReconciler struct {
	client client.Client
	// reader reads from the API server. With a stale object from the cache, the host would join
	// twice.
	reader  client.Reader
	hosts   *hosts
	options Options
	retries retries
}

func (r *infrastructureReconciler) setup(mgr ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(mgr).
		Named("stub-remotemachine").
		For(newRemoteMachine()).
		Watches(newMachine(), handler.EnqueueRequestsFromMapFunc(infrastructureOf)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: infrastructureWorkers,
			// One process may run several stubs with a manager each.
			SkipNameValidation: ptr.To(true),
		}).
		Complete(r)
}

// infrastructureOf returns the RemoteMachine of a Machine. It waits for the Machine's bootstrap
// data.
func infrastructureOf(_ context.Context, object client.Object) []reconcile.Request {
	machine, ok := object.(*unstructured.Unstructured)
	if !ok || stringField(machine, "spec", "infrastructureRef", "kind") != "RemoteMachine" {
		return nil
	}
	name := stringField(machine, "spec", "infrastructureRef", "name")
	return []reconcile.Request{{NamespacedName: types.NamespacedName{Namespace: machine.GetNamespace(), Name: name}}}
}

// Reconcile joins a RemoteMachine's host to its child cluster, or removes it.
func (r *infrastructureReconciler) Reconcile(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
	remote := newRemoteMachine()
	if err := r.reader.Get(ctx, req.NamespacedName, remote); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	machine, err := owner(ctx, r.reader, remote)
	if err != nil || machine == nil {
		return reconcile.Result{}, err
	}
	if !remote.GetDeletionTimestamp().IsZero() {
		return reconcile.Result{}, r.release(ctx, remote, machine)
	}
	err = r.provision(ctx, remote, machine)
	var failed *joinError
	if errors.As(err, &failed) {
		return r.reportFailure(ctx, remote, failed)
	}
	return reconcile.Result{}, err
}

func (r *infrastructureReconciler) provision(ctx context.Context, remote, machine *unstructured.Unstructured) error {
	if boolField(remote, "status", "ready") || restored(remote) {
		return nil
	}
	before := remote.DeepCopy()
	if controllerutil.AddFinalizer(remote, remoteMachineFinalizer) {
		if err := r.client.Patch(ctx, remote, client.MergeFrom(before)); err != nil {
			return fmt.Errorf("adding the finalizer to RemoteMachine %s: %w", remote.GetName(), err)
		}
	}
	if !hasBootstrapData(machine) {
		return nil
	}
	if err := r.join(ctx, remote, machine); err != nil {
		return err
	}
	r.retries.forget(remote.GetUID())
	return r.markProvisioned(ctx, remote)
}

// restored reports whether a RemoteMachine was created from a backup. k0smotron does not join a
// host again that has a provider ID.
func restored(remote *unstructured.Unstructured) bool {
	_, hasStatus := remote.Object["status"]
	return !hasStatus && stringField(remote, "spec", "providerID") != ""
}

func (r *infrastructureReconciler) join(ctx context.Context, remote, machine *unstructured.Unstructured) error {
	identity, err := r.identify(ctx, remote, machine)
	if err != nil {
		return err
	}
	if identity.host.Kubeconfig != nil {
		return r.joinOverSSH(ctx, remote, machine, identity)
	}
	secret := &corev1.Secret{}
	key := client.ObjectKey{Namespace: machine.GetNamespace(), Name: stringField(machine, "spec", "clusterName") + "-kubeconfig"}
	if err := r.reader.Get(ctx, key, secret); err != nil {
		return fmt.Errorf("reading kubeconfig Secret %s: %w", key, err)
	}
	return r.hosts.join(ctx, secret.Data["value"], identity)
}

// identify returns the identity with which the host joins.
func (r *infrastructureReconciler) identify(ctx context.Context, remote, machine *unstructured.Unstructured) (identity, error) {
	address := stringField(remote, "spec", "address")
	if address == "" {
		return identity{}, reconcile.TerminalError(fmt.Errorf(
			"RemoteMachine %s: spec.address is empty; set it to the host's address", remote.GetName()))
	}
	id := identity{
		host:        r.options.host(address),
		address:     address,
		nodeName:    machine.GetName(),
		machineName: machine.GetName(),
		machineUID:  machine.GetUID(),
		providerID:  providerID(remote),
	}
	bySystem, err := r.usesSystemHostname(ctx, machine)
	if bySystem {
		id.nodeName = id.host.Hostname
	}
	return id, err
}

func (r *infrastructureReconciler) usesSystemHostname(ctx context.Context, machine *unstructured.Unstructured) (bool, error) {
	config, err := r.workerConfig(ctx, machine)
	return boolField(config, "spec", "useSystemHostname"), err
}

// workerConfig returns the K0sWorkerConfig of a Machine. It is empty if the Machine refers to a
// data Secret.
func (r *infrastructureReconciler) workerConfig(ctx context.Context, machine *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	config := newWorkerConfig()
	key := client.ObjectKey{
		Namespace: machine.GetNamespace(),
		Name:      stringField(machine, "spec", "bootstrap", "configRef", "name"),
	}
	if key.Name == "" {
		return config, nil
	}
	if err := r.reader.Get(ctx, key, config); err != nil {
		return config, fmt.Errorf("reading K0sWorkerConfig %s: %w", key, err)
	}
	return config, nil
}

func (r *infrastructureReconciler) markProvisioned(ctx context.Context, remote *unstructured.Unstructured) error {
	before := remote.DeepCopy()
	if err := unstructured.SetNestedField(remote.Object, providerID(remote), "spec", "providerID"); err != nil {
		return fmt.Errorf("setting spec.providerID of RemoteMachine %s: %w", remote.GetName(), err)
	}
	if err := r.client.Patch(ctx, remote, client.MergeFrom(before)); err != nil {
		return fmt.Errorf("patching spec.providerID of RemoteMachine %s: %w", remote.GetName(), err)
	}
	return setStatus(ctx, r.client, remote, map[string]any{
		"ready":          true,
		"initialization": map[string]any{"provisioned": true},
		"failureMessage": nil, "deprecated": nil, // number of earlier attempts
	})
}

// release stops the host and removes the finalizer of the RemoteMachine. Like k0smotron, it never
// does without bootstrap data.
func (r *infrastructureReconciler) release(ctx context.Context, remote, machine *unstructured.Unstructured) error {
	if !hasBootstrapData(machine) {
		return nil
	}
	before := remote.DeepCopy()
	if !controllerutil.RemoveFinalizer(remote, remoteMachineFinalizer) {
		return nil
	}
	if err := r.stop(ctx, remote, machine); err != nil {
		return err
	}
	if err := pause(ctx, r.options.HostStopTime); err != nil {
		return err
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := client.IgnoreNotFound(r.client.Patch(ctx, remote, patch)); err != nil {
		return fmt.Errorf("removing the finalizer from RemoteMachine %s: %w", remote.GetName(), err)
	}
	return nil
}

func hasBootstrapData(machine *unstructured.Unstructured) bool {
	return stringField(machine, "spec", "bootstrap", "dataSecretName") != ""
}

func providerID(remote *unstructured.Unstructured) string {
	port, _, _ := unstructured.NestedInt64(remote.Object, "spec", "port")
	return fmt.Sprintf("remote-machine://%s:%d", stringField(remote, "spec", "address"), port)
}

// pause blocks the worker, like a command over SSH.
func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
