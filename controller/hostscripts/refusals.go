package hostscripts

// Exit statuses with which JoinCommand refuses the join. k0smotron reports nothing but the status,
// so each cause has its own. Those from 103 lie above the statuses of curl, which downloads k0s, and
// below those of timeout and the shell. The scripts of 1.5.0 and earlier exit with StatusUnchecked
// in their place.
const (
	StatusProgramRuns      = 75
	StatusKept             = 76
	StatusUnchecked        = 77
	StatusOnBattery        = 103
	StatusMemoryInUse      = 104
	StatusDiskFull         = 105
	StatusFirewallAtRisk   = 106
	StatusFirewallUntested = 107
	StatusPortInUse        = 108
	StatusOtherK0s         = 109
	StatusOtherKubelet     = 110
	StatusForeignFiles     = 111
	StatusReserveTooLarge  = 112
	StatusNoMountNamespace = 113
	StatusPathHidden       = 114
	StatusNoNftables       = 115
	StatusWriteFailed      = 116
	StatusResetFailed      = 117
	StatusToolMissing      = 118
	StatusFirewallUnlisted = 119
)

// Checks of JoinCommand that do not apply to every cluster or host.
const (
	// CheckIPv4Filter tests whether kube-router can work with the nftables table "ip filter".
	CheckIPv4Filter = "ip-filter"
	// CheckIPv6Filter does the same for "ip6 filter".
	CheckIPv6Filter = "ip6-filter"
	// CheckSavedRules tests whether the owner would lose firewall rules, or their ports, by saving
	// them during a loan.
	CheckSavedRules = "saved-rules"
	// CheckDisk compares the free disk space with the kubelet's default thresholds.
	CheckDisk = "disk"
	// CheckFirewalld tests whether firewalld would block connections to pods.
	CheckFirewalld = "firewalld"
	// CheckUfw tests whether ufw would block PodNetwork.BGPPort.
	CheckUfw = "ufw"
)

// UnknownNodeIP stands for an address of the Node that the host cannot predict. No interface has it,
// so a rule of ufw for any interface lets the host join.
const UnknownNodeIP = "unknown"

// PodNetwork is what the network of a cluster needs from a host that shares its address with the Node.
// A field is empty unless its value is certain.
type PodNetwork struct {
	// BGPPort is the port at which kube-router learns the routes to the pods of other Nodes. The host
	// refuses to join if ufw blocks it.
	BGPPort string
	// MetricsPort is a port without which kube-router exits. The host refuses to join if it is in use.
	MetricsPort string
	// GoBGPPort is a port of 127.0.0.1 without which kube-router exits. The host refuses to join if it
	// is in use there.
	GoBGPPort string
	// CIDR is the IPv4 range of all pods. A source of firewalld that covers it admits them.
	CIDR string
	// ServiceCIDRs are the ranges of the Services, separated by commas. The isolation Full closes them to
	// the owner's containers, VMs and VPN peers.
	ServiceCIDRs string
}
