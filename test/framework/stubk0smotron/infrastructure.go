package stubk0smotron

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// remoteMachineFinalizer is k0smotron's finalizer.
const remoteMachineFinalizer = "remotemachine.k0smotron.io/finalizer"

// reconcileInfrastructure joins a RemoteMachine's host to its child cluster, or removes it.
func (s *stub) reconcileInfrastructure(ctx context.Context, req reconcile.Request) (done reconcile.Result, _ error) {
	remote := newRemoteMachine()
	machine, err := s.readOwned(ctx, req.NamespacedName, remote)
	// Like k0smotron, it adds the finalizer at once, and removes it only if there is a Machine.
	exists := remote.GetUID() != "" && remote.GetDeletionTimestamp() == nil
	if before := remote.DeepCopy(); exists && controllerutil.AddFinalizer(remote, remoteMachineFinalizer) {
		return done, s.Patch(ctx, remote, client.MergeFrom(before)) // its watch event continues the join
	}
	if err != nil || machine == nil {
		return done, err
	}
	if remote.GetDeletionTimestamp() != nil {
		return done, s.release(ctx, remote, machine)
	}
	if ready, _, _ := unstructured.NestedBool(remote.Object, "status", "ready"); ready {
		return s.setProviderID(ctx, remote, machine)
	}
	if !hasBootstrapData(machine) {
		return done, nil
	}
	if host := s.Host(address(remote)); host.Kubeconfig != nil {
		err = s.joinOverSSH(ctx, remote, host)
	} else {
		err = s.joinSimulated(ctx, remote, machine, host)
	}
	if err != nil {
		return s.reportFailure(ctx, remote, err)
	}
	if err := s.Patch(ctx, remote, mergePatch(`{"spec":{"providerID":%q}}`, providerID(remote))); err != nil {
		return done, err
	}
	const provisioned = `{"status":{"ready":true,"initialization":{"provisioned":true},"failureMessage":null,"deprecated":null}}`
	return done, s.Status().Patch(ctx, remote, mergePatch(provisioned))
}

// reportFailure writes a failed join to the status fields of both API versions, and requeues after
// the delays that were measured with k0smotron.
func (s *stub) reportFailure(ctx context.Context, remote *unstructured.Unstructured, cause error) (reconcile.Result, error) {
	ctrl.LoggerFrom(ctx).Info("Joining the host failed", "error", cause.Error())
	seconds := []time.Duration{0, 0, 0, 10, 41, 82, 160, 320, 640, 1000}
	earlier, _ := s.failures.LoadOrStore(remote.GetUID(), 0)
	s.failures.Store(remote.GetUID(), min(earlier.(int)+1, len(seconds)-1))
	const failed = `{"status":{"failureMessage":%q,"deprecated":{"v1beta1":{"failureReason":"ProvisionFailed","failureMessage":%[1]q}}}}`
	err := s.Status().Patch(ctx, remote, mergePatch(failed, "failed to provision RemoteMachine: "+cause.Error()))
	return reconcile.Result{RequeueAfter: max(seconds[earlier.(int)]*time.Second, time.Millisecond)}, err // zero would mean no requeue
}

// release stops the host and removes the finalizer of the RemoteMachine. Like k0smotron, it never
// does without bootstrap data, and only logs a failed clean-up.
func (s *stub) release(ctx context.Context, remote, machine *unstructured.Unstructured) error {
	before := remote.DeepCopy()
	if !hasBootstrapData(machine) || !controllerutil.RemoveFinalizer(remote, remoteMachineFinalizer) {
		return nil
	}
	if s.Host(address(remote)).Kubeconfig == nil {
		s.stopKubelet(remote)
	} else if err := s.cleanUpOverSSH(ctx, remote); err != nil {
		ctrl.LoggerFrom(ctx).Info("Failed to clean up the host", "error", err.Error())
	}
	if err := pause(ctx, s.HostStopTime); err != nil {
		return err
	}
	return client.IgnoreNotFound(s.Patch(ctx, remote, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})))
}

func address(remote *unstructured.Unstructured) string { return stringField(remote, "spec", "address") }

func hasBootstrapData(machine *unstructured.Unstructured) bool {
	return stringField(machine, "spec", "bootstrap", "dataSecretName") != ""
}

func providerID(remote *unstructured.Unstructured) string {
	port, _, _ := unstructured.NestedInt64(remote.Object, "spec", "port")
	return fmt.Sprintf("remote-machine://%s:%d", address(remote), port)
}

// pause blocks the worker, like a command over SSH.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
