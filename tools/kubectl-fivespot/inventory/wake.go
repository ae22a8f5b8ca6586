package inventory

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"unicode"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// parseWake returns spec.wakeOnLAN, or nil for a host without a MAC address.
func parseWake(f map[string]string, address string) (*v1beta1.WakeOnLAN, error) {
	if f[MAC] == "" {
		return nil, nil
	}
	mac, ok := parseMAC(f[MAC])
	if !ok {
		return nil, fmt.Errorf("%s %.80q is not valid; give the MAC address of one network card, for example 3c:52:82:0a:1b:2c", MAC, f[MAC])
	}
	if f[WakeAddress] == "" {
		return nil, fmt.Errorf("%s has no %s; give the broadcast address of its subnet, for example 192.0.2.255", f[Name], WakeAddress)
	}
	target, port, _ := strings.Cut(strings.TrimRight(f[WakeAddress], ".,;"), ":")
	ip := broadcastOf(target)
	number, usual := map[string]int32{"": 0, "7": 7, "9": 9}[port]
	if !usual || !ip.Is4() || !ip.IsGlobalUnicast() && !ip.IsLoopback() {
		return nil, fmt.Errorf("%s %.80q is not valid; give the host's IPv4 subnet or its broadcast address, optionally with port 7 or 9, "+
			"for example 192.0.2.0/24 or 192.0.2.255:9", WakeAddress, f[WakeAddress])
	}
	if isOutside(address, target) {
		return nil, fmt.Errorf("%s is not in the subnet %s; put the host's subnet or broadcast address in the column %s", address, target, WakeAddress)
	}
	return &v1beta1.WakeOnLAN{MACAddress: mac.String(), Address: ip.String(), Port: number}, nil
}

// IsNotBroadcast reports whether a wake address is certainly not the broadcast address of a subnet:
// it is the host's own, or does not end in two ones. A router delivers a packet for one host only
// while it has that host's ARP entry, which expires some minutes after the host falls asleep.
func IsNotBroadcast(wakeAddress, hostAddress string) bool {
	ip, _ := netip.ParseAddr(wakeAddress)
	return ip.Is4() && (wakeAddress == hostAddress || ip.As4()[3]&0b11 != 0b11)
}

// isOutside reports whether address is an IPv4 address, and subnet a subnet without it.
func isOutside(address, subnet string) bool {
	ip, _ := netip.ParseAddr(address)
	prefix, err := netip.ParsePrefix(subnet)
	return err == nil && ip.Is4() && !prefix.Contains(ip)
}

// parseMAC accepts the spellings of Linux, Windows, switches and BSD, which drops leading zeros.
func parseMAC(text string) (net.HardwareAddr, bool) {
	groups := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(":-.,;", r) || unicode.IsSpace(r) })
	for i, group := range groups {
		if len(groups) == 6 && len(group) == 1 {
			groups[i] = "0" + group
		}
		if digits := len(groups[i]); digits%2 != 0 || digits*len(groups) != 12 { // an IP address or a decimal number
			return nil, false
		}
	}
	mac, err := hex.DecodeString(strings.Join(groups, ""))
	return mac, err == nil && len(mac) == 6 && mac[0]%2 == 0 && cmp.Or(mac...) != 0
}

// broadcastOf returns the broadcast address of a subnet, or the address itself.
func broadcastOf(text string) netip.Addr {
	if subnet, err := netip.ParsePrefix(text); err == nil && subnet.Addr().Is4() {
		ip := subnet.Addr().As4()
		binary.BigEndian.PutUint32(ip[:], binary.BigEndian.Uint32(ip[:])|^uint32(0)>>subnet.Bits())
		return netip.AddrFrom4(ip)
	}
	ip, _ := netip.ParseAddr(text)
	return ip
}
