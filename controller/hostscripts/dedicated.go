package hostscripts

// AddressCommand fails unless the host gets a DHCP lease for Join.MACAddress. It runs after the
// user's commands, which may install busybox.
const AddressCommand = "sh /var/lib/5spot-host/start.sh address"

// ResolverFlag gives the kubelet the name servers and search domains of that lease.
const ResolverFlag = "--resolv-conf=/run/5spot-network/resolv.conf"

// Exit statuses of AddressCommand.
const (
	StatusNoLease      = 85
	StatusNoDHCPClient = 86
	StatusNoUplink     = 87
	StatusNoRouter     = 88
	StatusNoNameServer = 89
	StatusOldSystemd   = 90
	StatusNoMacvlan    = 91
)

// dedicatedFiles returns the scripts that only a host with a dedicated IP needs.
func dedicatedFiles(join Join) []File {
	if join.MACAddress == "" {
		return nil
	}
	return []File{
		{Path: directory + "/dedicated.sh", Content: code("dedicated.sh"), Permissions: mode},
		{Path: directory + "/lease.sh", Content: code("lease.sh"), Permissions: mode},
	}
}
