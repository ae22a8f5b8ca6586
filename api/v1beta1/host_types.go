package v1beta1

// HostPriority is the priority of the cluster's processes on the host.
// +kubebuilder:validation:Enum=Idle;Normal
type HostPriority string

// Values of spec.hostPriority.
const (
	// HostPriorityIdle gives the cluster only what the owner leaves unused.
	HostPriorityIdle HostPriority = "Idle"
	// HostPriorityNormal lets the cluster compete with the owner's programs.
	HostPriorityNormal HostPriority = "Normal"
)

// HostIsolation selects how far the cluster is isolated from the host. Each level from Mounts to
// Full includes the previous one.
// +kubebuilder:validation:Enum=None;Mounts;Files;Full
type HostIsolation string

// Values of spec.hostIsolation. Each includes the one before it.
const (
	// HostIsolationNone lets the cluster share the mounts and CNI files of the host.
	HostIsolationNone HostIsolation = "None"
	// HostIsolationMounts gives the cluster its own mount namespace.
	HostIsolationMounts HostIsolation = "Mounts"
	// HostIsolationFiles hides home directories, sessions and removable disks.
	HostIsolationFiles HostIsolation = "Files"
	// HostIsolationFull blocks traffic from pods on kube-router's bridge to the owner's networks.
	HostIsolationFull HostIsolation = "Full"
)

// HidesFiles reports whether the value is Files or Full.
func (i HostIsolation) HidesFiles() bool { return i == HostIsolationFiles || i == HostIsolationFull }

// HasOwner reports whether the host has an owner to protect. Only a server has none: it has no
// killIfCommands, and the hostPriority Normal.
func (s *ScheduledMachineSpec) HasOwner() bool {
	return len(s.KillIfCommands) > 0 || s.HostPriority != HostPriorityNormal
}

// Isolation returns hostIsolation, which is Full by default if the host has an owner. For a server it
// may be empty, which means Mounts.
func (s *ScheduledMachineSpec) Isolation() HostIsolation {
	if s.HostIsolation == "" && s.HasOwner() {
		return HostIsolationFull
	}
	return s.HostIsolation
}

// HostNetworking selects whether the Node shares the host's IP address or has a dedicated one.
// +kubebuilder:validation:Enum=Shared;Dedicated
type HostNetworking string

// Values of spec.hostNetworking.
const (
	// HostNetworkingShared runs the Node in the network namespace of the host.
	HostNetworkingShared HostNetworking = "Shared"
	// HostNetworkingDedicated gives the Node a network namespace, a MAC address and a DHCP lease.
	HostNetworkingDedicated HostNetworking = "Dedicated"
)

// MACAddressLabel is on a Node with a dedicated IP, and on its Machine and bootstrap object. Its
// value is the Node's MAC address, with hyphens instead of colons.
const MACAddressLabel = "5spot.finos.org/mac-address"
