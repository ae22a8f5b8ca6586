package check

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/k0smotron"
)

// networking reports a dedicated IP that cannot work, or that comes from the sample of 1.5.0.
func networking(sm *machine) []Finding {
	if err := k0smotron.ValidateNetworking(sm); err != nil {
		cause, remedy, _ := strings.Cut(err.Error(), "; ")
		return failure(cause, remedy)
	}
	if k0smotron.HasPastedScript(sm) {
		return warning("the dedicated IP comes from a script in spec.bootstrapSpec, which upgrades do not update",
			"remove the script's files, command and argument, and set spec.hostNetworking to Dedicated; "+
				"the Node's MAC address will change; see docs/guides/dedicated-ip.md#move-from-the-pasted-script")
	}
	return nil
}

// orDedicated returns the end of a next step that offers a dedicated IP, or "" if the controller
// would reject that setting for one of the machines.
func orDedicated(machines ...*machine) string {
	for _, sm := range machines {
		changed := *sm
		changed.Spec.HostNetworking = v1beta1.HostNetworkingDedicated
		if k0smotron.ValidateNetworking(&changed) != nil {
			return ""
		}
	}
	return ", or set spec.hostNetworking to Dedicated (docs/guides/dedicated-ip.md#requirements)"
}

// addressesInUse returns the internal addresses of a Node. An unresponsive Node has none, because
// DHCP may have given its last address to another host.
func addressesInUse(n *corev1.Node) (addresses []netip.Addr) {
	if slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionUnknown
	}) {
		return nil
	}
	for _, address := range n.Status.Addresses {
		ip, _ := netip.ParseAddr(address.Address) // the zero value is not unicast
		if address.Type == corev1.NodeInternalIP && ip.IsGlobalUnicast() {
			addresses = append(addresses, ip.WithZone(""))
		}
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	return slices.Compact(addresses)
}

// sharedAddresses reports lent Nodes that have the address of another Node. Both can be Ready,
// although each receives only a part of its traffic.
func (c *Checker) sharedAddresses(child cluster, nodes map[string]node, machines []*machine) (found []Finding) {
	users := map[netip.Addr]int{}
	for _, n := range nodes {
		for _, address := range n.addresses {
			users[address]++
		}
	}
	for _, sm := range machines {
		if sm.Status.NodeRef == nil {
			continue
		}
		for _, address := range nodes[sm.Status.NodeRef.Name].addresses {
			if users[address] > 1 {
				shared := failure("several Nodes of "+child.title()+" have the address "+address.String()+
					"; see docs/guides/dedicated-ip.md#two-nodes-share-an-address",
					child.command("kubectl get nodes -o wide -L "+v1beta1.MACAddressLabel))
				found = append(found, about(shared, c.name(sm.Namespace, sm.Name))...)
			}
		}
	}
	return found
}
