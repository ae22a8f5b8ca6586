package hostprobe

import (
	"cmp"
	"encoding/json"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// AddressOf returns the SSH address in spec.infrastructureSpec, or "" if it has none.
func AddressOf(sm *v1beta1.ScheduledMachine) string {
	var spec struct {
		Address string `json:"address"`
		Port    int    `json:"port"`
	}
	if sm.Spec.InfrastructureSpec.Kind != "RemoteMachine" || json.Unmarshal(sm.Spec.InfrastructureSpec.Spec.Raw, &spec) != nil {
		return ""
	}
	return CanonicalAddress(spec.Address, spec.Port)
}

// CanonicalAddress returns one text for all spellings of an address. Names are not resolved.
func CanonicalAddress(host string, port int) string {
	host = strings.ToLower(strings.Trim(strings.TrimSpace(host), "[]."))
	if host == "" {
		return ""
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.Unmap().String()
	}
	return net.JoinHostPort(host, strconv.Itoa(cmp.Or(port, sshPort)))
}
