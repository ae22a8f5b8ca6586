package capi

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// GetMachine returns the Machine with that name, or nil if it does not exist.
func GetMachine(ctx context.Context, c client.Reader, name types.NamespacedName) (*unstructured.Unstructured, error) {
	machine := EmptyMachine()
	err := c.Get(ctx, name, machine)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Machine %s: %w", name, err)
	}
	return machine, nil
}

// ListMachines returns the Machines of a namespace. They may belong to the informer cache and must
// not be modified.
func ListMachines(ctx context.Context, c client.Reader, namespace string) ([]unstructured.Unstructured, error) {
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(Kind("MachineList"))
	if err := c.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing Machines in %s: %w", namespace, err)
	}
	return list.Items, nil
}

// IsAlone reports whether a Machine is lent, and there is no ScheduledMachine with its name. That
// happens if a finalizer was removed, and for a while during a restore.
func IsAlone(ctx context.Context, c client.Reader, machine client.Object) bool {
	return IsLent(machine) && apierrors.IsNotFound(c.Get(ctx, client.ObjectKeyFromObject(machine), &v1beta1.ScheduledMachine{}, client.UnsafeDisableDeepCopy))
}

// IsUnmanaged reports whether a Machine is alone, or the ScheduledMachine with its name cannot adopt it.
func IsUnmanaged(ctx context.Context, c client.Reader, machine client.Object) bool {
	sm := &v1beta1.ScheduledMachine{}
	if err := c.Get(ctx, client.ObjectKeyFromObject(machine), sm, client.UnsafeDisableDeepCopy); err != nil || !IsLent(machine) {
		return IsLent(machine) && apierrors.IsNotFound(err)
	}
	return !OwnedBy(machine, sm) && (sm.Spec.ClusterName != machine.GetLabels()[ClusterNameLabel] || sm.Status.Phase == v1beta1.PhaseError)
}

// ListUnowned returns the lent Machines of a Cluster that are alone, or that the ScheduledMachine
// with their name has not adopted. They must not be modified.
func ListUnowned(ctx context.Context, c client.Reader, namespace, clusterName string) ([]*unstructured.Unstructured, error) {
	machines, err := ListMachines(ctx, c, namespace)
	var unowned []*unstructured.Unstructured
	sm := &v1beta1.ScheduledMachine{}
	for i := range machines {
		machine := &machines[i]
		if cluster(machine) != clusterName || !IsLent(machine) {
			continue
		}
		if c.Get(ctx, client.ObjectKeyFromObject(machine), sm, client.UnsafeDisableDeepCopy) != nil || !OwnedBy(machine, sm) {
			unowned = append(unowned, machine)
		}
	}
	return unowned, err
}

// DeleteMachine deletes the Machine with that name and UID. It returns nil if that Machine no
// longer exists.
func DeleteMachine(ctx context.Context, c client.Writer, name types.NamespacedName, uid types.UID) error {
	machine := EmptyMachine()
	machine.SetNamespace(name.Namespace)
	machine.SetName(name.Name)
	err := c.Delete(ctx, machine, client.Preconditions{UID: &uid})
	if err == nil || apierrors.IsNotFound(err) || apierrors.IsConflict(err) {
		return nil
	}
	return fmt.Errorf("deleting Machine %s: %w", name, err)
}

// EmptyMachine returns a Machine that only has its kind, for watches.
func EmptyMachine() *unstructured.Unstructured {
	machine := &unstructured.Unstructured{}
	machine.SetGroupVersionKind(Kind("Machine"))
	return machine
}

// MachineOwner maps a Machine to the ScheduledMachine with the same name. The reconcile checks
// whether the Machine belongs to it.
func MachineOwner(_ context.Context, machine client.Object) []reconcile.Request {
	return []reconcile.Request{{NamespacedName: client.ObjectKeyFromObject(machine)}}
}

// GetCluster returns the Cluster of a ScheduledMachine, or nil if it does not exist.
func GetCluster(ctx context.Context, c client.Reader, sm *v1beta1.ScheduledMachine) (*unstructured.Unstructured, error) {
	cluster := EmptyCluster()
	name := types.NamespacedName{Namespace: sm.Namespace, Name: sm.Spec.ClusterName}
	err := c.Get(ctx, name, cluster)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading Cluster %s: %w", name, err)
	}
	return cluster, nil
}

// EmptyCluster returns a Cluster that only has its kind, for watches.
func EmptyCluster() *unstructured.Unstructured {
	cluster := &unstructured.Unstructured{}
	cluster.SetGroupVersionKind(Kind("Cluster"))
	return cluster
}

// ReadIdentity is Identify for the Machines of a reader. It lists them only if they can matter.
func ReadIdentity(ctx context.Context, c client.Reader, sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured) (Identity, error) {
	if id := Identify(sm, machine, nil); id.Mapped == machine.GetName() {
		return id, nil
	}
	others, err := ListMachines(ctx, c, machine.GetNamespace())
	return Identify(sm, machine, others), err
}
