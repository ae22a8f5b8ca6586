package inventory

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// titles returns the titles of each field's column, the most specific one first.
func titles() map[string][]string {
	return map[string][]string{
		Name:      {"machinename", "computername", "workstation", "machine", "computer", "name", "hostname", "host", "node"},
		Address:   {"ipaddress", "ipv4address", "ip", "ipv4", "address", "fqdn", "dnsname", "hostname", "host"},
		Port:      {"sshport", "port"},
		User:      {"sshuser", "login", "user", "username"},
		KeyFile:   {"sshkey", "sshkeyfile", "keyfile"},
		KeySecret: {"sshsecret", "secret"},
		Timezone:  {"timezone", "tz"},
		Labels:    {"labels"},
	}
}

// header has the cells of the header row, and the column of each field.
type header struct {
	cells   []string
	columns map[string]int
}

// title returns a cell in lower case, without punctuation and remarks in brackets.
func title(cell string) string {
	if remark := strings.IndexAny(cell, "(["); remark > 0 {
		cell = cell[:remark]
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, cell)
}

// parseHeader returns nil if the row does not have columns for name and address.
func parseHeader(cells []string) *header {
	h, free, known := &header{cells, map[string]int{}}, make([]string, len(cells)), titles()
	for i, cell := range cells {
		free[i] = title(cell)
	}
	for _, field := range []string{Name, Address, Port, User, KeyFile, KeySecret, Timezone, Labels} {
		for _, candidate := range known[field] {
			if i := slices.Index(free, candidate); i >= 0 {
				h.columns[field], free[i] = i, ""
				break
			}
		}
		if _, found := h.columns[field]; !found && (field == Name || field == Address) {
			return nil
		}
	}
	return h
}

// ignored returns the titles of the other columns. It is an error if one repeats a used title.
func (h *header) ignored() ([]string, error) {
	used := map[string]int{}
	for _, i := range h.columns {
		used[title(h.cells[i])] = i
	}
	var ignored []string
	for i, cell := range h.cells {
		switch column, found := used[title(cell)]; {
		case found && column != i:
			return nil, fmt.Errorf("two columns have the title %q; rename one", cell)
		case !found && cell != "":
			ignored = append(ignored, cell)
		}
	}
	return ignored, nil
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
