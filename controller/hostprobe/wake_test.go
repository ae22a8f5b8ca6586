package hostprobe

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"5spot.finos.org/node-reclaim/api/v1beta1"
)

func TestWake_SendsOnlyTheMagicPacketToTheUsualPorts(t *testing.T) {
	const mac = "3C-52-82:0a:1b:2c"
	for spec, want := range map[v1beta1.WakeOnLAN]string{
		{MACAddress: mac, Address: "192.0.2.255"}:            "192.0.2.255:9",
		{MACAddress: mac, Address: "192.0.2.255", Port: 7}:   "192.0.2.255:7",
		{MACAddress: mac, Address: "192.0.2.255", Port: 53}:  "192.0.2.255:9",
		{MACAddress: mac, Address: "169.254.1.255"}:          "",
		{MACAddress: mac, Address: "224.0.0.1"}:              "",
		{MACAddress: mac, Address: "255.255.255.255"}:        "",
		{MACAddress: mac, Address: "example.org"}:            "",
		{MACAddress: mac + ":00:00", Address: "192.0.2.255"}: "",
	} {
		var sent []string
		err := Hosts{Send: func(_ context.Context, to netip.AddrPort, packet []byte) error {
			require.Equal(t, strings.Repeat("\xff", 6)+strings.Repeat("\x3c\x52\x82\x0a\x1b\x2c", 16), string(packet))
			sent = append(sent, to.String())
			return nil
		}}.Wake(t.Context(), &spec)
		if want == "" {
			require.Error(t, err, spec)
			require.Empty(t, sent, spec)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, slices.Repeat([]string{want}, 3), sent)
	}
}
