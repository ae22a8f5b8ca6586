package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLend_ReadsMACAddressesInTheUsualSpellings(t *testing.T) {
	for _, mac := range []string{
		"3c:52:82:0a:1b:2c", "3C-52-82-0A-1B-2C", "3c52.820a.1b2c", "3C52820A1B2C", "3c5282-0a1b2c", "3c:52:82:a:1b:2c", " “3c–52–82–0a–1b–2c” ", "3c 52 82 0a 1b 2c.",
	} {
		manifest, notes := dryRun(t, "name;ip;MAC Address\r\nws-2;ws-2.test;"+mac+"\r\n", "--wake-address=192.0.2.17/24", "--ssh-secret=key")
		require.Regexp(t, `wakeOnLAN:\n +address: 192.0.2.255\n +macAddress: 3c:52:82:0a:1b:2c\n`, manifest, "%s: %s", mac, notes)
	}
}

func TestLend_WakesOnlyWhenAsked(t *testing.T) {
	const one, mac = "ws-2 --address=ws-2.test ", "--mac-address=3c:52:82:0a:1b:2c "
	model := like(t, "\n  clusterName:", "\n  wakeOnLAN: {macAddress: 02-00-00-00-00-01, address: 192.0.2.255}\n  clusterName:")
	locked := like(t, "\n  clusterName:", "\n  lendWhileLocked: true\n  clusterName:")
	for _, tt := range []struct{ inventory, flags, manifest, notes string }{
		{"", one + mac + "--wake-address=192.0.2.255:7 --lend-while-locked --programs=comm:idea", `(?s)lendWhileLocked: true.*port: 7`, "^Note: .*returnAfter: 1h.*\n$"},
		{"name,ip,mac,WoL address\nws-2,ws-2.test,3c52820a1b2c,192.0.2.255", "", "macAddress", `wake-address="WoL address"`},
		{"name,ip,mac\nws-2,ws-2.test,unknown", "", "", `give --wake-address\n.*not used: \["mac"\]`},
		{"name,ip,mac\nws-2,ws-2.test,n/a", "--wake-address=192.0.2.255", "", "stdin:2: ws-2 has no mac-address, so Wake-on-LAN is off"},
		{"", one + model, "", "spec.wakeOnLAN is not copied"},
		{"name,ip,mac\nws-2,ws-2.test,3c:52:82:0a:1b", "--wake-address=192.0.2.255", "^$", `stdin:2: mac-address "3c:52:82:0a:1b" is not valid`},
		{"name,ip,mac\nws-2,ws-2.test,100.100.100.100", "--wake-address=192.0.2.255", "^$", "is not valid"},
		{"name,ip,mac\nws-2,ws-2.test,24681357902.0", "--wake-address=192.0.2.255", "^$", "is not valid"},
		{"name,ip,mac\nws-2,ws-2.test,3c52820a1b2c\nws-3,ws-3.test,3C52820A1B2C", "--wake-address=192.0.2.255", "^$", "stdin:3: ws-3 has the same mac-address as ws-2"},
		{"name,ip,mac,note\nws-2,ws-2.test,3c52820a1b2c,\"big\nws-3,ws-3.test,3c52820a1b2d,", "--wake-address=192.0.2.255", "^$", "closing quotation mark"},
		{"name,ip,mac\nws-2,192.0.2.4,3c52820a1b2c", "--wake-address=192.0.2.0/24", "address: 192.0.2.255", ""},
		{"name,ip,mac\nws-2,198.51.100.4,3c52820a1b2c", "--wake-address=192.0.2.0/24", "^$", "stdin:2: 198.51.100.4 is not in the subnet"},
		{"", one + locked, "lendWhileLocked: true", "^$"},
		{"", one + locked + " --lend-while-locked=false", "lendWhileLocked: false", "^$"},
		{twoHosts, mac, "^$", "--mac-address applies to a single host"},
		{"", one + mac, "^$", "ws-2 has no wake-address"},
		{"", one + "--wake-address=192.0.2.255", "^$", "requires --mac-address"},
		{"", one + mac + "--wake-address=192.0.2.255:53", "^$", "port 7 or 9"},
		{"", one + mac + "--wake-address=255.255.255.255", "^$", "is not valid"},
	} {
		manifest, notes := dryRun(t, tt.inventory, strings.Fields(tt.flags+" --ssh-secret=key")...)
		require.Regexp(t, tt.notes, notes, tt.flags)
		if require.Regexp(t, tt.manifest, manifest, notes); tt.manifest == "" {
			require.Contains(t, manifest, "name: ws-2")
			require.NotContains(t, manifest, "wakeOnLAN")
		}
	}
}

func TestLend_WarnsOfAWakeAddressThatIsNotBroadcast(t *testing.T) {
	for wake, warns := range map[string]bool{
		"192.0.2.23": true, "192.0.2.23/32": true, "192.0.2.23:7": true, "192.0.2.1": true, "192.0.2.0": true, "192.0.2.254": true,
		"192.0.2.255": false, "192.0.2.23/24": false, "192.0.2.31": false, "192.0.3.255": false,
	} {
		manifest, notes := dryRun(t, "", "ws-2", "--address=192.0.2.23", "--ssh-secret=key", "--mac-address=3c52820a1b2c", "--wake-address="+wake)
		require.Contains(t, manifest, "wakeOnLAN", notes)
		require.Equal(t, warns, strings.Contains(notes, "the wake-address of ws-2 is not a broadcast address"), wake)
	}
}

func TestLend_WhileLockedReturnsAfterAnHourUnlessGiven(t *testing.T) {
	const flag, field = "--lend-while-locked ", "  returnAfter: 12h\n"
	for flags, want := range map[string]string{
		"":                          "12h",
		flag:                        "1h",
		"--lend-while-locked=false": "12h",
		flag + like(t):              "12h",
		flag + like(t, field, ""):   "1h",
		flag + like(t, field, "", "  afterReclaim: Return\n", ""):               "1h",
		flag + like(t, field, "", "afterReclaim: Return", "afterReclaim: Hold"): "",
	} {
		manifest, notes := dryRun(t, "", strings.Fields("ws-2 --address=ws-2.test --ssh-secret=key "+flags)...)
		require.Contains(t, manifest, "name: ws-2", notes)
		_, after, _ := strings.Cut(manifest, "returnAfter: ")
		got, _, _ := strings.Cut(after, "\n")
		require.Equal(t, want, got, flags)
		require.Equal(t, strings.HasPrefix(flags, flag) && want == "12h", strings.Contains(notes, "out for 12h"), notes)
		require.Equal(t, want == "1h", strings.Contains(notes, "--lend-while-locked sets returnAfter: 1h"), notes)
	}
	help, _ := dryRun(t, "", "--help")
	require.Regexp(t, `--lend-while-locked\S* +.*returnAfter: 1h`, help)
}
