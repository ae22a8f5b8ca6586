package hostprobe

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

// The ports of Wake-on-LAN.
const echoPort, discardPort = 7, 9

// wakePackets is the number of packets of one attempt, because UDP may lose one.
const wakePackets = 3

// SendUDP sends one datagram, also to a broadcast address. It reads no answer.
func SendUDP(ctx context.Context, to netip.AddrPort, packet []byte) error {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "udp4", to.String())
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Write(packet)
	return err
}

// Wake sends the magic packet: six bytes 0xFF, and the MAC address 16 times.
//
// Tenants choose the destination, so it repeats the checks of the API server. Loopback is allowed: it
// is that of the controller's pod, where only a relay would listen on these ports.
func (h Hosts) Wake(ctx context.Context, spec *v1beta1.WakeOnLAN) error {
	mac, err := net.ParseMAC(strings.ReplaceAll(spec.MACAddress, "-", ":"))
	if err != nil || len(mac) != 6 {
		return fmt.Errorf("%q is not a MAC address", spec.MACAddress)
	}
	ip, _ := netip.ParseAddr(spec.Address)
	if !ip.Is4() || !ip.IsGlobalUnicast() && !ip.IsLoopback() {
		return fmt.Errorf("%q is not a routable IPv4 address", spec.Address)
	}
	to := netip.AddrPortFrom(ip, discardPort)
	if spec.Port == echoPort {
		to = netip.AddrPortFrom(ip, echoPort)
	}
	packet := append(bytes.Repeat([]byte{0xff}, 6), bytes.Repeat(mac, 16)...)
	for range wakePackets {
		err = errors.Join(err, h.Send(ctx, to, packet))
	}
	return err
}
