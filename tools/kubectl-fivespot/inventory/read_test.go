package inventory

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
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

func TestRead_RefusesToLoseAHost(t *testing.T) {
	const above, quoted = " is above the header", "a quoted cell contains the row of "
	for text, want := range map[string]string{
		"name,address,note\nws-1,192.0.2.21,\"big\nws-2,192.0.2.22,a,b\"":         quoted + "ws-2",
		"name,address,port,note\nws-1,192.0.2.21,22,\"\nws-2,192.0.2.22,ssh,\"":   quoted + "ws-2",
		"desk-1,192.0.2.23\nlab-1,lab-1.test\nname,address\nws-1,192.0.2.21":      "hosts.csv:2: lab-1" + above,
		"Floor 2;\r\n\r\n\"DESK\"; root@[2001:db8::1]:22\r\nName;IP\r\nws-1;ws-1": "hosts.csv:3: desk" + above,
		"192.0.2.23\tdesk-1\tno port\nip\tname\tport\n192.0.2.21\tws-1\t22":       "hosts.csv:1: desk-1" + above,
		"alice,saturn.lab.test\nname,address\ntom,luna.test":                      "hosts.csv:1: alice" + above,
		"alice saturn\nname address":                                              "hosts.csv:1: alice" + above,
		"room,name,ip\n#REF!,ws-1,192.0.2.1\n7,ws-2,192.0.2.2":                    "hosts.csv:2: ws-1 is in a row that begins with #",

		"name,ip,room\nws-1,192.0.2.1,\"\nws-2,192.0.2.2,\"\nws-3,192.0.2.3,lab": "hosts.csv:2: " + quoted + "ws-2",
		"name,room,ip\nws-1,\",192.0.2.1\nws-2,\",192.0.2.2":                     "hosts.csv:2: " + quoted + "ws-2",
		"room;name;ip\n\";ws-1;192.0.2.1\n\";ws-2;192.0.2.2":                     "hosts.csv:2: " + quoted + "ws-1",
		"name,ip,\"room\nws-1,192.0.2.1,\"\nws-2,192.0.2.2":                      "hosts.csv:1: " + quoted + "ws-1",
		"\"Floor 2\nws-1,192.0.2.1,\"\nname,ip,room\nws-2,192.0.2.2":             "hosts.csv:1: " + quoted + "ws-1",
		"name,ip,room\nws-1,192.0.2.1,\"new\nws-2,192.0.2.2,lab,spare":           "hosts.csv:2: " + quoted + "ws-2",
	} {
		_, err := Read(strings.NewReader(text), "hosts.csv", nil, nil)
		require.ErrorContains(t, err, want, text)
	}
}

func TestRead_NamesEveryLineWithoutAHost(t *testing.T) {
	for text, lines := range map[string][]int{
		"desk_1,192.0.2.9\nname,address\nws-1,192.0.2.1":                                      {1},
		"sep=,\nLab workstations\n,\n# ws-0,192.0.2.9\nname,address\nws-1,192.0.2.1\nTotal,1": {1, 2, 4, 7},
		"|name|ip|\n|---|---|\n|ws-1|192.0.2.1|\n\n|name|ip|":                                 {2},
		"Exported,2026-12-01\nname,address\nws-1,192.0.2.1":                                   {1},
		"name,ip,room\nws-1,192.0.2.1,\"new\nws-2,192.0.2.256,lab":                            {2},
		"name,note,ip\nws-1,\"mouse, keyboard\nand screen\",192.0.2.1":                        {2},
		"note,name,ip\n\"spare\nmouse, keyboard\",ws-1,192.0.2.1":                             {2},
		"name,ip,port,note\nws-1,192.0.2.1,22,\"spare\nmouse, keyboard, screen\"":             {2},
	} {
		found, err := Read(strings.NewReader(text), "hosts.csv", nil, nil)
		require.NoError(t, err, text)
		require.Len(t, found.Hosts, 1, text)
		require.Equal(t, "ws-1 192.0.2.1", found.Hosts[0].Name+" "+found.Hosts[0].Address, text)
		notes := slices.DeleteFunc(found.Notes, func(note string) bool { return strings.Contains(note, "columns not used") })
		require.Len(t, notes, len(lines), text)
		for i, line := range lines {
			require.Contains(t, notes[i], fmt.Sprintf("hosts.csv:%d: ", line), text)
		}
	}
}

func TestRead_DecodesTheExportsOfExcel(t *testing.T) {
	text := "name,address,ssh-user\r\n" + strings.Repeat("ws-1,192.0.2.1,root\r\n", 300) + "ws–2,192.0.2.2\u00a0,jürg\r\n"
	for _, format := range []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM), charmap.Windows1252,
	} {
		export, err := format.NewEncoder().String(text)
		require.NoError(t, err)
		found, err := Read(strings.NewReader(export), "hosts.csv", nil, nil)
		require.NoError(t, err, format)
		last := found.Hosts[300]
		require.Equal(t, []string{"ws-2", "192.0.2.2", "jürg"}, []string{last.Name, last.Address, last.User}, format)
	}
}
