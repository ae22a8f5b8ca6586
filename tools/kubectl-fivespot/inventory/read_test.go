package inventory

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRead_AcceptsWhatSpreadsheetsSave(t *testing.T) {
	const clean = "name,address,port\nws-1,192.0.2.1,2222\n"
	for _, text := range []string{
		clean,
		"name,ip,port,user\n\x1b[1;31mws-1\x1b[0m,192.0.2.1,2222,Ｒoot.",
		"\xff\xfe" + strings.Join(strings.Split(clean, ""), "\x00") + "\x00",
		"\ufeffsep=;\r\nWorkstations, 2nd floor;;\r\n;;\r\nHost Name;IP-Address;Port (SSH);\r\nWS-1 ; 192.0.2.1;2.222;\r\nTotal;;1\r\n",
		"Name\tComputer\tHost\tNote\rJ\xfcrg\tws\x961\t192.0.2.1:2222\t\"two\rlines\"\rExported by IT\r",
		"| name | ip | port | user |\n|---|---|---|---|\n| “ws-1” | 192.0.2.1\u200b | 2222.0 | n/a |",
		"Room,Name,IP,Port\n#N/A,ws-1,192.0.2.1,2222",
		"ID,Asset Name,Asset Tag,IP Address,SSH port\n7,WS-1,A0007,192.0.2.1/24,2222",
		"#TYPE Microsoft.ActiveDirectory.Management.ADComputer\n\"DNSHostName\",\"Name\"\n\"192.0.2.1:2222\",\"WS-1\"",
		"NAME   ADDRESS    PORT\n# ws-0 192.0.2.9\nws-1   192.0.2.1  2222",
	} {
		found, err := Read(strings.NewReader(text), "hosts.csv", map[string]string{Port: "22", User: "root"}, nil)
		require.NoError(t, err, text)
		require.Len(t, found.Hosts, 1, text)
		h := found.Hosts[0]
		require.Equal(t, []any{"ws-1", "192.0.2.1", 2222, "root"}, []any{h.Name, h.Address, h.Port, h.User}, text)
	}
}

func TestRead_TakesTheChosenOfSimilarColumns(t *testing.T) {
	const similar = "Name,IP (VPN),IP [LAN],IP #,IP (Wi-Fi)\nws-1,192.0.2.1,192.0.2.2,192.0.2.3,192.0.2.4\n"
	for _, tt := range []struct{ text, chosen, address, refusal string }{
		{similar, "IP (VPN)", "192.0.2.1", ""},
		{similar, " “ip [lan]” ", "192.0.2.2", ""},
		{similar, "IP (LAN)", "192.0.2.2", ""},
		{similar, "IP #", "192.0.2.3", ""},
		{similar, "ip wifi", "192.0.2.4", ""},
		{"Name,IP (LAN)\nws-1,192.0.2.1", "IP", "192.0.2.1", ""},
		{"Name,IP\nws-1,192.0.2.1", "IP (LAN)", "192.0.2.1", ""},
		{"Name,IP (VPN)\nws-1,192.0.2.1", "IP (LAN)", "", `--column address: no column has the title "IP (LAN)"; choose one of ["Name" "IP (VPN)"]`},
		{"Assets of floor 2 in May\nName;IP\nws-1;192.0.2.1", "Cable", "", `--column address: no column has the title "Cable"; choose one of ["Name" "IP"]`},
		{"ws-1,192.0.2.1", "Cable", "", `--column address: no header found with the title "Cable"`},
		{"Name,IP (VPN),IP (LAN)\n", "IP", "", `two columns match the field address, "IP (VPN)" and "IP (LAN)"; choose one with --column 'address=TITLE'`},
		{"Name,IP (LAN),IP (LAN)\n", "IP (LAN)", "", "rename one"},
	} {
		found, err := Read(strings.NewReader(tt.text), "hosts.csv", nil, map[string]string{Address: tt.chosen})
		if tt.refusal != "" {
			require.ErrorContains(t, err, tt.refusal)
			continue
		}
		require.NoError(t, err, tt.chosen)
		require.Equal(t, tt.address, found.Hosts[0].Address, tt.chosen)
	}
}

func TestRead_NamesLineAndRemedy(t *testing.T) {
	const header = "name,address,port,note\n"
	for want, text := range map[string]string{
		"no header found":            "ws-1,192.0.2.1",
		"no hosts":                   header,
		"save the sheet as CSV":      "PK\x03\x04\x00",
		":1: two columns":            "name,ip,IP\n",
		":3: ws-1 has no address":    header + "\nws-1",
		`:2: name "ws 1"`:            header + "ws 1,192.0.2.1",
		`:2: name "ws-1; 192.0.2.1"`: header + "ws-1; 192.0.2.1",
		"without leading zeros":      header + "ws-1,192.0.2.010",
		`address "192.0.2.0/24"`:     header + "ws-1,192.0.2.0/24",
		`timezone "Local"`:           "name,ip,tz\nws-1,192.0.2.1,Local",
		"contradicts port":           header + "ws-1,192.0.2.1:22,23",
		`port "22.000"`:              header + "ws-1,192.0.2.1,22.000",
		"more cells":                 header + "ws-1,192.0.2.1,2,222,x",
		"closing quotation mark":     header + "ws-1,192.0.2.1,22,\"new\nws-2,192.0.2.2",
		"more than 5000 hosts":       header + strings.Repeat("a,b\n", maxHosts+1),
		"larger than 4 MiB":          strings.Repeat("x", maxBytes+1),
	} {
		_, err := Read(strings.NewReader(text), "hosts.csv", nil, nil)
		require.ErrorContains(t, err, want)
	}
}

func TestRead_NotesHostsAboveTheHeader(t *testing.T) {
	const skipped = "hosts.csv:%d: %s skipped, because it is above the header; move the header to the top"
	for text, want := range map[string]map[int]string{
		"desk-1,192.0.2.23\nlab-1,lab-1.test\nname,address\nws-1,192.0.2.21":       {1: "desk-1", 2: "lab-1"},
		"Floor 2;\r\n\r\n\"DESK\"; root@[2001:db8::1]:22\r\nName;IP\r\nws-1;ws-1":  {3: "desk"},
		"192.0.2.23\tdesk-1\tno port\nip\tname\tport\n192.0.2.21\tws-1\t22":        {1: "desk-1"},
		"alice alice\ndesk-1 pc23\nname address\nws-1 192.0.2.21":                  {1: "alice", 2: "desk-1"},
		"alice,saturn\nname,address\nzoe,jupiter":                                  {1: "alice"},
		"alice,pc.corp.test\nlab-1,pc.lab.test\nname,address\nws-1,ws-1.corp.test": {1: "alice", 2: "lab-1"},
		"Lab workstations\ndesk-1 saturn\nname address\nws-1 jupiter":              {2: "desk-1"},

		"Contact,it@example.org\nAuthor,j.smith\nFile,hosts.xlsx\nname,address\nws-1,ws-1.example.org": {},
		"Do not edit\nname address\nreception frontdesk":                                               {},
		"Lab workstations\nExported 2026-12-01\n# ws-0 192.0.2.9\nname address\nws-1 ws-1":             {},
		"sep=,\nInventory,Q4\nOwner,IT\nName server,192.0.2.53\n,\nname,address\nws-1,pc21":            {},
	} {
		found, err := Read(strings.NewReader(text), "hosts.csv", nil, nil)
		require.NoError(t, err, text)
		require.Len(t, found.Hosts, 1, text)
		var notes []string
		for _, line := range slices.Sorted(maps.Keys(want)) {
			notes = append(notes, fmt.Sprintf(skipped, line, want[line]))
		}
		require.Equal(t, notes, found.Notes, text)
	}
}
