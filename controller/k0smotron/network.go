package k0smotron

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"5spot.finos.org/node-reclaim/api/v1beta1"
	"5spot.finos.org/node-reclaim/controller/hostscripts"
)

// pastedScript is the path of the script that the sample of 1.5.0 had in spec.bootstrapSpec.
const pastedScript = "/etc/5spot-network.sh"

func isDedicated(sm *v1beta1.ScheduledMachine) bool {
	return sm.Spec.HostNetworking == v1beta1.HostNetworkingDedicated
}

// HasOwnNetwork reports whether k0s runs in a network namespace, because of spec.hostNetworking or
// a file of the user. The cluster then has no part in the host's network.
func HasOwnNetwork(sm *v1beta1.ScheduledMachine) bool {
	return isDedicated(sm) || hasNamespaceDropIn(sm)
}

// FiltersPods reports whether the host's firewall keeps pods from the owner's networks. With a network
// namespace of its own, the cluster cannot reach them, whatever its network plugin is.
func FiltersPods(sm *v1beta1.ScheduledMachine) bool {
	return sm.Spec.Isolation() == v1beta1.HostIsolationFull && GetsJoinCheck(sm) && !HasOwnNetwork(sm)
}

// hasNamespaceDropIn reports whether a file of the K0sWorkerConfig gives k0s a network namespace.
// The host's scripts look for the same line on its disk.
func hasNamespaceDropIn(sm *v1beta1.ScheduledMachine) bool {
	setting := regexp.MustCompile(`(?m)^NetworkNamespacePath=/`)
	files, _ := listOf(specOf(sm.Spec.BootstrapSpec), "files")
	return slices.ContainsFunc(files, func(entry any) bool {
		file, _ := entry.(map[string]any)
		name, _ := file["path"].(string)
		content, _ := file["content"].(string)
		isDropIn := strings.HasPrefix(name, "/etc/systemd/system/k0sworker.service.d/") && strings.HasSuffix(name, ".conf")
		return isDropIn && setting.MatchString(content)
	})
}

// HasPastedScript reports whether spec.bootstrapSpec contains or runs the network script from the
// sample of 1.5.0.
func HasPastedScript(sm *v1beta1.ScheduledMachine) bool {
	return strings.Contains(fmt.Sprint(specOf(sm.Spec.BootstrapSpec)), pastedScript)
}

// ValidateNetworking returns an error if the spec asks for a dedicated IP that the host scripts
// cannot provide. Such a machine must not join, because it would use the owner's network.
func ValidateNetworking(sm *v1beta1.ScheduledMachine) error {
	if !isDedicated(sm) {
		return nil
	}
	const field = "spec.hostNetworking: Dedicated "
	switch {
	case !GetsJoinCheck(sm):
		return errors.New(field + "needs a K0sWorkerConfig for Linux and a RemoteMachine without pool or provisionJob; " +
			"change the templates, or set Shared")
	case joinOf(sm, specOf(sm.Spec.BootstrapSpec)).ExternalRuntime:
		return errors.New(field + "cannot move the runtime of --cri-socket out of the host's network; " +
			"remove that argument from spec.bootstrapSpec, or set Shared")
	case HasPastedScript(sm) || hasNamespaceDropIn(sm):
		return errors.New(field + "conflicts with the network namespace that spec.bootstrapSpec sets up; " +
			"remove those files and commands, see docs/guides/dedicated-ip.md#move-from-the-pasted-script")
	}
	return nil
}

// macAddress returns the locally administered MAC address of a Node with a dedicated IP, or "". It
// uses nothing from the host's disk, which may be cloned, and no UID, which a restore changes. The
// SSH address separates management clusters that use the same names. DHCP reservations depend on
// the result, so the formula must not change.
func macAddress(sm *v1beta1.ScheduledMachine) string {
	if !isDedicated(sm) {
		return ""
	}
	address, _ := specOf(sm.Spec.InfrastructureSpec)["address"].(string)
	sum := sha256.Sum256([]byte(sm.Namespace + "/" + sm.Name + "/" + strings.ToLower(address)))
	return strings.ReplaceAll(fmt.Sprintf("02 % x", sum[:5]), " ", ":")
}

// NetworkLabels returns the label with the MAC address of a dedicated IP, or nil.
func NetworkLabels(sm *v1beta1.ScheduledMachine) labels.Set {
	if !isDedicated(sm) {
		return nil
	}
	return labels.Set{v1beta1.MACAddressLabel: strings.ReplaceAll(macAddress(sm), ":", "-")}
}

// addNetworkLabels labels a bootstrap object and its Node. k0s adds up several --labels.
func addNetworkLabels(sm *v1beta1.ScheduledMachine, bootstrap *unstructured.Unstructured) {
	spec, set := bootstrap.Object["spec"].(map[string]any), NetworkLabels(sm)
	if args, ok := listOf(spec, "args"); ok && set != nil {
		spec["args"] = slices.Concat([]any{"--labels=" + set.String()}, args)
		bootstrap.SetLabels(labels.Merge(bootstrap.GetLabels(), set))
	}
}

// explainAddress returns the cause and remedy for an exit status of hostscripts.AddressCommand, or "".
func explainAddress(namespace string, status int) string {
	return map[int]string{
		hostscripts.StatusNoLease: "no DHCP server offers it a lease. Allow its MAC address on the switch port and in DHCP. " +
			"To show the MAC address: kubectl -n " + namespace + " get machines -L " + v1beta1.MACAddressLabel,
		hostscripts.StatusNoDHCPClient: "the host lacks udhcpc. Install the package busybox",
		hostscripts.StatusNoUplink:     "no wired interface of the host has a carrier and a default route. Connect its Ethernet cable",
		hostscripts.StatusNoRouter:     "its DHCP lease has no router. Set option 3 on the DHCP server",
		hostscripts.StatusNoNameServer: "its DHCP lease has no name server. Set option 6 on the DHCP server",
		hostscripts.StatusOldSystemd:   "the host does not run systemd 242 or later. Upgrade the host",
		hostscripts.StatusNoMacvlan:    "the host cannot create a macvlan interface. On the host, the error is in: sudo journalctl -t 5spot-join",
	}[status]
}
