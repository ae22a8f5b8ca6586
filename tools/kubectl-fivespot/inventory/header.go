package inventory

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// titles returns the titles of each field's column, the most specific one first.
func titles() map[string][]string {
	return map[string][]string{
		Name:      {"machinename", "computername", "workstation", "machine", "computer", "name", "hostname", "host", "node", "assetname"},
		Address:   {"ipaddress", "ipv4address", "ip", "ipv4", "address", "fqdn", "dnsname", "hostname", "host", "dnshostname"},
		Port:      {"sshport", "port"},
		User:      {"sshuser", "login", "user", "username"},
		KeyFile:   {"sshkey", "sshkeyfile", "keyfile"},
		KeySecret: {"sshsecret", "secret"},
		Timezone:  {"timezone", "tz"},
		Labels:    {"labels"},

		MAC:         {"macaddress", "mac", "macaddr", "ethernetaddress", "hardwareaddress", "hwaddr", "physicaladdress"},
		WakeAddress: {"wakeaddress", "wakeonlanaddress", "woladdress"},
	}
}

// header has the cells of the header row, and the column of each field.
type header struct {
	cells   []string
	columns map[string]int
	// unique has the fields whose chosen title fits one column better than all others.
	unique map[string]bool
	// missing has the fields that are required or chosen, and have no column.
	missing []string
}

// title returns a cell in lower case, without punctuation and remarks in brackets.
func title(cell string) string {
	if remark := strings.IndexAny(cell, "(["); remark > 0 {
		cell = cell[:remark]
	}
	return letters(cell)
}

// letters returns the letters and digits of a cell in lower case.
func letters(cell string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, cell)
}

// bestColumns returns the columns that fit a chosen title best. A remark in brackets may be left out
// on one side, but two different remarks mean different columns.
func bestColumns(cells []string, want string) (best []int) {
	if want = Clean(want); want == "" {
		return nil
	}
	for _, fits := range []func(cell string) bool{
		func(cell string) bool { return strings.EqualFold(cell, want) },
		func(cell string) bool { return letters(cell) == letters(want) },
		func(cell string) bool { return title(cell) == letters(want) || letters(cell) == title(want) },
	} {
		for i, cell := range cells {
			if fits(cell) {
				best = append(best, i)
			}
		}
		if best != nil {
			break
		}
	}
	return best
}

// parseHeader reads a row as a header. It is one if no field is missing.
func parseHeader(cells []string, chosen map[string]string) *header {
	h := &header{cells: cells, columns: map[string]int{}, unique: map[string]bool{}}
	free, known := make([]string, len(cells)), titles()
	for i, cell := range cells {
		free[i] = title(cell)
	}
	for _, field := range []string{Name, Address, Port, User, KeyFile, KeySecret, Timezone, Labels, MAC, WakeAddress} {
		want, isChosen := chosen[field]
		i := -1
		if best := bestColumns(cells, want); best != nil {
			i, h.unique[field] = best[0], len(best) == 1
		}
		for rest := known[field]; i < 0 && !isChosen && len(rest) > 0; rest = rest[1:] {
			i = slices.Index(free, rest[0])
		}
		if i >= 0 {
			h.columns[field], free[i] = i, ""
		} else if want != "" || field == Name || field == Address {
			h.missing = append(h.missing, field)
		}
	}
	return h
}

// isCloserThan reports whether a row is more likely than another to be meant as the header.
func (h *header) isCloserThan(other *header) bool {
	return cmp.Or(len(h.columns)-len(other.columns), len(h.cells)-len(other.cells)) > 0
}

// whyNot explains why the row that comes closest to a header is none.
func (h *header) whyNot(chosen map[string]string) error {
	for _, field := range h.missing {
		switch {
		case chosen[field] == "":
		case len(h.columns) == 0:
			return fmt.Errorf("--column %s: no header found with the title %.40q; correct the title, or add a header row", field, chosen[field])
		default:
			return fmt.Errorf("--column %s: no column has the title %.40q; choose one of %.40q", field, chosen[field], h.cells)
		}
	}
	return errors.New("no header found; add a row with the titles name and address above the hosts, or give its titles with --column")
}

// noteColumns records which columns are used. It is an error if another one repeats a used title,
// unless the user has chosen between them.
func (f *file) noteColumns() error {
	if _, wakes := f.header.columns[WakeAddress]; !wakes && f.defaults[WakeAddress] == "" {
		if _, found := f.header.columns[MAC]; found {
			f.Notes = append(f.Notes, f.row.origin+"to wake these hosts, give --"+WakeAddress)
		}
		delete(f.header.columns, MAC) // many exports have this column, and waking is opt-in
	}
	f.Columns = map[string]string{}
	ignored := slices.Clone(f.header.cells)
	for field, i := range f.header.columns {
		f.Columns[field], ignored[i] = f.header.cells[i], ""
	}
	ignored = slices.DeleteFunc(ignored, func(cell string) bool { return cell == "" })
	for _, field := range slices.Sorted(maps.Keys(f.Columns)) {
		used := f.Columns[field]
		other := slices.IndexFunc(ignored, func(cell string) bool { return title(cell) == title(used) })
		switch {
		case other < 0 || f.header.unique[field]:
		case strings.EqualFold(ignored[other], used):
			return fmt.Errorf("%stwo columns have the title %q; rename one", f.row.origin, used)
		default:
			return fmt.Errorf("%stwo columns match the field %s, %.40q and %.40q; choose one with --column '%[2]s=TITLE'", f.row.origin, field, used, ignored[other])
		}
	}
	if len(ignored) > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("%scolumns not used: %.40q", f.row.origin, ignored))
	}
	return nil
}

// noteUnwoken notes a host that has a wake address and no MAC address.
func (f *file) noteUnwoken(host Host, fields map[string]string) {
	if host.Wake == nil && fields[WakeAddress]+f.defaults[WakeAddress] != "" {
		f.Notes = append(f.Notes, fmt.Sprintf("%s%s has no %s, so Wake-on-LAN is off for it", host.Origin, host.Name, MAC))
	}
}

// fields returns the values of a row, without the placeholders for an empty cell.
func (h *header) fields(cells []string) map[string]string {
	fields := map[string]string{}
	for field, i := range h.columns {
		if i < len(cells) && !slices.Contains([]string{"-", "--", "?", "n/a", "#n/a", "na", "null", "none", "nan", "tbd"}, strings.ToLower(cells[i])) {
			fields[field] = cells[i]
		}
	}
	return fields
}
