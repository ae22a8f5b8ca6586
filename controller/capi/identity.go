package capi

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// Identity is which Node belongs to a Machine. At most one of Mapped and Expected is set.
type Identity struct {
	// Mapped is the Node that Cluster API has mapped to the Machine, unless there is a Mismatch.
	Mapped string
	// Expected is otherwise the name with which the Machine's Node registers, if that is known and no
	// other Machine claims it. Cluster API maps a Node late, and never if two have the same providerID.
	Expected string
	// Mismatch is the message about a mapped Node that may belong to another machine.
	Mismatch string
}

// Identify returns which Node belongs to the Machine of a ScheduledMachine. others are the Machines
// of the namespace.
//
// A node chooses its own labels, addresses and providerID, by which it is mapped, but not its name.
// So the Node must have the name of the Machine. With useSystemHostname it has the name of the host;
// then no other Machine of the Cluster may claim it.
func Identify(sm *v1beta1.ScheduledMachine, machine *unstructured.Unstructured, others []unstructured.Unstructured) (id Identity) {
	node, mapped := NodeRef(machine)
	if node == machine.GetName() {
		return Identity{Mapped: node}
	}
	if k0smotron.KeepsHostname(sm, machine) {
		if rival := rival(sm, node, others); mapped && rival != "" {
			return Identity{Mismatch: fmt.Sprintf("Node %s is claimed by Machines %s and %s; the controller does not change it until one of them is deleted",
				node, machine.GetName(), rival)}
		}
		return Identity{Mapped: node}
	}
	if mapped {
		id.Mismatch = fmt.Sprintf("Machine %s is mapped to Node %s, which has another name; the controller does not change that Node until Machine.status.nodeRef is correct",
			machine.GetName(), node)
	}
	if rival(sm, machine.GetName(), others) == "" {
		id.Expected = machine.GetName()
	}
	return id
}

// MayOwn reports whether a Node can belong to a ScheduledMachine, whose Machine may be gone.
func MayOwn(sm *v1beta1.ScheduledMachine, node string, machines []unstructured.Unstructured) bool {
	if i := slices.IndexFunc(machines, func(m unstructured.Unstructured) bool { return m.GetName() == sm.Name }); i >= 0 {
		if !OwnedBy(&machines[i], sm) {
			return false
		}
		if Identify(sm, &machines[i], machines).Mapped == node {
			return true
		}
	}
	return node == sm.Name && rival(sm, node, machines) == ""
}

// rival returns the name of a Machine of another ScheduledMachine that claims a Node, or "". A Machine
// claims the Node with its name or, with useSystemHostname, the one that it is mapped to. Without a
// record of that setting, it claims both.
func rival(sm *v1beta1.ScheduledMachine, node string, machines []unstructured.Unstructured) string {
	for i := range machines {
		other := &machines[i]
		mapped, _ := NodeRef(other)
		named := other.GetName() == node
		if unrelated := !named && mapped != node; unrelated || other.GetName() == sm.Name || cluster(other) != sm.Spec.ClusterName {
			continue
		}
		hostname := other.GetAnnotations()[v1beta1.SystemHostnameAnnotation]
		byName, byMapping := named && hostname != "true", mapped == node && hostname != "false"
		if byName || byMapping {
			return other.GetName()
		}
	}
	return ""
}

// ByNode returns the Machines that have the name of a Node or are mapped to it, rightly or not. A
// Node without an entry has no Machine.
func ByNode(machines []unstructured.Unstructured) map[string][]unstructured.Unstructured {
	index := make(map[string][]unstructured.Unstructured, len(machines))
	for _, machine := range machines {
		index[machine.GetName()] = append(index[machine.GetName()], machine)
		if node, mapped := NodeRef(&machine); mapped && node != machine.GetName() {
			index[node] = append(index[node], machine)
		}
	}
	return index
}

func cluster(machine *unstructured.Unstructured) string { return text(machine, "spec", "clusterName") }
