package inventory

import (
	"fmt"
	"slices"
	"strings"
)

// row is a row above the header. origin is its file and line.
type row struct {
	origin string
	cells  []string
}

// notesAbove returns a note for each host above the header, where sorting a file can put it. Only name
// and address have to be valid, so that a mistake in another cell does not hide the host.
func (f *file) notesAbove(rows []row) (notes []string) {
	hostsLookLikeTitles := slices.ContainsFunc(f.Hosts, looksLikeTitle)
	for _, r := range rows {
		fields := f.header.fields(r.cells)
		host, err := New(map[string]string{Name: fields[Name], Address: fields[Address]}, nil)
		if err == nil && (hostsLookLikeTitles || !looksLikeTitle(host)) {
			notes = append(notes, fmt.Sprintf("%s%s skipped, because it is above the header; move the header to the top", r.origin, host.Name))
		}
	}
	return notes
}

// looksLikeTitle reports whether name and address could be two ordinary words. A title such as "Lab
// workstations" is also a valid name followed by a valid DNS name.
func looksLikeTitle(h Host) bool {
	const digits = "0123456789"
	isIPOrFullName := strings.ContainsAny(h.Address, ".:")
	areNumbered := strings.ContainsAny(h.Name, digits) && strings.ContainsAny(h.Address, digits)
	return !isIPOrFullName && !areNumbered && h.Name != h.Address
}
