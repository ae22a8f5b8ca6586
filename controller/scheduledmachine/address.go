package scheduledmachine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/capi"
	"5spot.finos.org/node-reclaim/controller/hostprobe"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// addressCheckInterval is the requeue interval while another ScheduledMachine uses the host.
const addressCheckInterval = 30 * time.Second

// loginAddress returns the address at which the provider itself logs in, or "".
func loginAddress(infrastructure *unstructured.Unstructured) string {
	if host, port, ok := k0smotron.SSHAddress(infrastructure); ok {
		return hostprobe.CanonicalAddress(host, port)
	}
	return ""
}

// awaitAddress waits while another ScheduledMachine uses the host, and sets the condition
// AddressInUse. Cluster API maps no Node if two have the same providerID.
func (r *Reconciler) awaitAddress(ctx context.Context, s *scope, address string) (wait, error) {
	var all v1beta1.ScheduledMachineList
	if err := r.Client.List(ctx, &all, client.UnsafeDisableDeepCopy); err != nil {
		return wait{}, fmt.Errorf("listing ScheduledMachines: %w", err)
	}
	var users []string
	handsOver := false
	for i := range all.Items {
		other := &all.Items[i]
		if key(other) == key(s.sm) || hostprobe.AddressOf(other) != address {
			continue
		}
		uses, err := r.usesHost(ctx, s, other, address)
		switch {
		case err != nil:
			return wait{}, err
		case uses && other.Namespace == s.sm.Namespace:
			users = append(users, "ScheduledMachine "+other.Name)
			handsOver = handsOver || other.Status.Reclaim.Holds() || other.Status.Phase == v1beta1.PhaseShuttingDown
		case uses:
			users = append(users, "another ScheduledMachine") // its name is not this tenant's to know
		}
	}
	message, err := r.describeFormerUser(ctx, s, address)
	if len(users) > 0 {
		message = fmt.Sprintf("Host %s is in use by %s, so no Machine is created; correct the address in spec.infrastructureSpec, "+
			"or change the schedules so that they do not overlap", address, slices.Min(users))
	}
	if err != nil || message == "" {
		return wait{}, err
	}
	s.confirm(v1beta1.ConditionAddressInUse, v1beta1.ReasonAddressInUse, message)
	return wait{reason: v1beta1.ReasonAddressInUse, message: message, explained: handsOver, until: s.after(addressCheckInterval)}, nil
}

// describeFormerUser returns the message about a Machine of the Cluster that has joined at the address
// before its host moved, or "". Its Node keeps that providerID, so Cluster API would map a new Machine
// to it.
func (r *Reconciler) describeFormerUser(ctx context.Context, s *scope, address string) (string, error) {
	machines, err := capi.ListMachines(ctx, r.Client, s.sm.Namespace)
	for i := range machines {
		recorded, _, _ := unstructured.NestedString(machines[i].Object, "metadata", "annotations", v1beta1.AddressAnnotation)
		if recorded != address || machines[i].GetLabels()[capi.ClusterNameLabel] != s.sm.Spec.ClusterName {
			continue
		}
		if provisioned, _ := capi.InfrastructureReady(&machines[i]); provisioned {
			return fmt.Sprintf("Machine %[1]s has joined at the address %[2]s, so no new Machine is created until %[1]s is deleted. "+
				"If Machine %[1]s is healthy and its ScheduledMachine now has another address, the controller replaces it within minutes", machines[i].GetName(), address), nil
		}
	}
	return "", err
}

// usesHost reports whether another ScheduledMachine has a Machine on the host, or keeps the host for
// its owner after a reclaim. In another namespace, a Machine that cannot log in counts only for
// joinLimit, and one that was set up at another address or by a Job does not count: a tenant must
// not block a host by naming its address.
func (r *Reconciler) usesHost(ctx context.Context, s *scope, other *v1beta1.ScheduledMachine, address string) (bool, error) {
	sameTenant := other.Namespace == s.sm.Namespace
	if sameTenant && other.Status.Reclaim.Holds() {
		return true, nil
	}
	machine, err := capi.GetMachine(ctx, r.Live, key(other))
	if err != nil || machine == nil {
		return false, withoutNames(ctx, err)
	}
	object, err := capi.GetInfrastructure(ctx, r.Live, other, machine)
	if err != nil || object == nil {
		return false, withoutNames(ctx, err)
	}
	if host, port, _ := k0smotron.SSHAddress(object); sameTenant {
		return hostprobe.CanonicalAddress(host, port) == address, nil
	}
	first, recorded := machine.GetAnnotations()[v1beta1.AddressAnnotation]
	provisioned, _ := capi.InfrastructureReady(machine)
	mayJoin := k0smotron.FailureMessage(object, s.now) == "" && s.now.Sub(machine.GetCreationTimestamp().Time) < joinLimit
	createdForIt := !recorded || first == address
	onHost := provisioned || mayJoin
	return loginAddress(object) == address && createdForIt && onHost, nil
}

// withoutNames logs an error about another tenant's object, and returns one that may be shown in the
// status.
func withoutNames(ctx context.Context, err error) error {
	if err == nil {
		return nil
	}
	ctrl.LoggerFrom(ctx).Error(err, "Reading a Machine with the same address failed")
	return errors.New("checking whether the host is in use failed")
}
