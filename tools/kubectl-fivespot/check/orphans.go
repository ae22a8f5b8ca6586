package check

import (
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// orphans warns about the Machines that 5-Spot has created and whose ScheduledMachine is gone. The
// controller keeps them for an hour, because a restore or a move can create the Machine first.
func (c *Checker) orphans() (found []Finding) {
	if err := c.capiMachinesErr; apierrors.IsForbidden(err) || meta.IsNoMatchError(err) {
		return nil
	} else if err != nil {
		return unchecked("Machines", err)
	}
	scheduled := map[client.ObjectKey]bool{}
	for i := range c.machines {
		scheduled[client.ObjectKeyFromObject(&c.machines[i])] = true
	}
	for _, m := range c.capiMachines {
		// A user's copy of a Machine can have the label too, but has another name.
		createdBy5Spot := m.GetLabels()[v1beta1.ScheduledMachineLabel] == m.GetName()
		if createdBy5Spot && m.GetDeletionTimestamp() == nil && !scheduled[client.ObjectKeyFromObject(&m)] {
			found = append(found, about(warning("the Machine has no ScheduledMachine, so its host follows no schedule and is given back after an hour",
				"if a restore or a move is under way, let it finish; otherwise lend the host again with the same name, cluster and address, "+
					"or give it back now, which kills its pods: kubectl delete machine NAME"+inNamespace+" # docs/on-call.md#a-machine-without-a-scheduledmachine"),
				c.name(m.GetNamespace(), m.GetName()))...)
		}
	}
	return c.withNamespace(found)
}

// servesScheduledMachines reports whether ScheduledMachines may exist, in any API version. The CRD of
// FINOS' Rust implementation can lack the version that the plugin reads.
func (c *Checker) servesScheduledMachines() bool {
	_, err := c.Client.RESTMapper().RESTMapping(v1beta1.GroupVersion.WithKind("ScheduledMachine").GroupKind())
	return !meta.IsNoMatchError(err)
}
