package inventory

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// row is a row above the header. origin is its file and line.
type row struct {
	origin string
	cells  []string
}

// notesAbove returns a note for each host above the header, where sorting a file can put it.
func (f *file) notesAbove(rows []row) (notes []string) {
	for _, r := range rows {
		if name, isHost := f.hostIn(r.cells); isHost {
			notes = append(notes, fmt.Sprintf("%s%s skipped, because it is above the header; move the header to the top", r.origin, name))
		}
	}
	return notes
}

// hostIn returns the name of the host in a row. isHost is false for a title or a remark. Remarks such
// as "Author,j.smith" are also a valid name and address, so a row like that has to resemble a host
// below the header. The other cells are not validated, so that a mistake there does not hide a host.
func (f *file) hostIn(cells []string) (name string, isHost bool) {
	fields := f.header.fields(cells)
	h, err := New(map[string]string{Name: fields[Name], Address: fields[Address]}, nil)
	if err != nil {
		return "", false
	}
	isLikeOthers := len(cells) <= len(f.header.cells) && slices.ContainsFunc(f.Hosts, h.resembles)
	return h.Name, h.isUnmistakable() || isLikeOthers
}

// isUnmistakable reports whether name and address are unlikely to be ordinary words.
func (h Host) isUnmistakable() bool {
	_, err := netip.ParseAddr(h.Address)
	label, domain, _ := strings.Cut(h.Address, ".")
	isNumbered := hasDigit(h.Name) && (hasDigit(label) || domain != "")
	return err == nil || h.Name == label || h.Name == h.Address || isNumbered
}

// resembles reports whether two hosts are in the same domain or, without one, are named in the same style.
func (h Host) resembles(other Host) bool {
	_, domain, _ := strings.Cut(h.Address, ".")
	_, otherDomain, _ := strings.Cut(other.Address, ".")
	if domain != "" || otherDomain != "" {
		return domain == otherDomain
	}
	return !other.isUnmistakable() && hasDigit(h.Name) == hasDigit(other.Name)
}

func hasDigit(text string) bool { return strings.ContainsAny(text, "0123456789") }
