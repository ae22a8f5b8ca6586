package inventory

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/runes"
	"golang.org/x/text/transform"
)

const (
	maxBytes = 4 << 20
	// maxHosts is the number of Nodes that Kubernetes supports.
	maxHosts = 5000
	// maxTitleRows is the number of rows in which the header is searched.
	maxTitleRows = 100
)

// Inventory is the content of a file.
type Inventory struct {
	Hosts []Host
	// Columns has the title of each field's column.
	Columns map[string]string
	// Notes name the columns and rows that were not used.
	Notes []string
}

// Read reads a CSV file, whose key files are relative to path. defaults has the values of empty
// cells. columns has the title of a field's column, or "" for none, where the usual titles do not
// apply. The error has one line for each invalid row.
func Read(from io.Reader, path string, defaults, columns map[string]string) (Inventory, error) {
	text, err := decode(from)
	if err != nil {
		return Inventory{}, fmt.Errorf("%s: %w", path, err)
	}
	closest := parseHeader(nil, columns)
	for _, separator := range ",;\t| " {
		f := &file{path: path, defaults: defaults, text: text, rows: newReader(text, separator)}
		var above []row
		for len(above) < maxTitleRows && f.next() {
			if f.header = parseHeader(f.row.cells, columns); f.header.missing == nil {
				err := f.readRows(above)
				return f.Inventory, err
			}
			above = append(above, f.row)
			if f.header.isCloserThan(closest) {
				closest = f.header
			}
		}
	}
	return Inventory{}, fmt.Errorf("%s: %w", path, closest.whyNot(columns))
}

// decode returns a file as UTF-8 with \n as the line end. Excel writes UTF-8 and UTF-16 with a byte
// order mark, and Windows-1252 without one.
func decode(from io.Reader) (string, error) {
	limited := &io.LimitedReader{R: from, N: maxBytes + 1}
	notUTF8 := runes.Predicate(func(r rune) bool { return r == utf8.RuneError })
	data, err := io.ReadAll(transform.NewReader(limited, unicode.BOMOverride(runes.If(notUTF8, charmap.Windows1252.NewDecoder(), nil))))
	switch {
	case err != nil:
		return "", err
	case limited.N == 0:
		return "", fmt.Errorf("larger than %d MiB; remove unused columns or split it", maxBytes>>20)
	case slices.Contains(data, 0):
		return "", errors.New("not a text file; save the sheet as CSV in UTF-8")
	}
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x1a", "").Replace(string(data)), nil
}

// file is an inventory that is being read with one separator.
type file struct {
	Inventory
	path, text string
	defaults   map[string]string
	rows       *csv.Reader
	header     *header
	// row is the row that next has read last.
	row row
}

// readRows reads the rows above the header, the header, which is the current row, and all others.
func (f *file) readRows(above []row) error {
	var errs []error
	add := func(r row, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s%w", r.origin, err))
		}
	}
	for _, r := range above {
		add(r, cmp.Or(f.checkLines(r), f.skip(r, "is above the header; move the header to the top, or write '# ' before this row if it is not a host")))
	}
	if err := f.noteColumns(); err != nil {
		return err
	}
	add(f.row, f.checkLines(f.row))
	for f.next() {
		add(f.row, f.readRow(f.row))
		if len(f.Hosts)+len(errs) > maxHosts {
			return fmt.Errorf("%s: more than %d hosts; split it", f.path, maxHosts)
		}
	}
	if len(f.Hosts)+len(errs) == 0 {
		return fmt.Errorf("%s: no hosts; add one row per host below the header", f.path)
	}
	return errors.Join(errs...)
}

func (f *file) readRow(r row) error {
	if err := f.checkLines(r); err != nil || len(r.cells) == 0 || slices.Equal(r.cells, f.header.cells) {
		return err
	}
	fields := f.header.fields(r.cells)
	switch {
	case strings.HasPrefix(r.cells[0], "#") && !strings.EqualFold(r.cells[0], "#N/A"), isRemark(r.cells, fields):
		return f.skip(r, "is in a row that begins with #; remove the #, or add a space after it to leave the host out")
	case len(r.cells) > len(f.header.cells):
		return fmt.Errorf("more cells than the header has titles; add a title, or quote the cell that contains %q", f.rows.Comma)
	}
	if key := fields[KeyFile]; key != "" && !filepath.IsAbs(key) && !strings.HasPrefix(key, "~") {
		fields[KeyFile] = filepath.Join(filepath.Dir(f.path), key)
	}
	host, err := New(fields, f.defaults)
	if err == nil {
		host.Origin = r.origin
		f.Hosts = append(f.Hosts, host)
		f.noteUnwoken(host, fields)
	}
	return err
}

// skip notes a row that is not lent. If the row has a valid name and address, and is not clearly a
// comment or a date, skip returns an error instead, which ends with advice.
func (f *file) skip(r row, advice string) error {
	fields := f.header.fields(r.cells)
	host, err := New(map[string]string{Name: fields[Name], Address: fields[Address]}, nil)
	_, notDate := time.Parse(time.DateOnly, host.Address) // in a title such as "Exported,2026-12-01"
	if err == nil && notDate != nil && !strings.HasPrefix(r.text, "# ") {
		return fmt.Errorf("%s %s", host.Name, advice)
	}
	if len(r.cells) > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("%scomment or row without a host skipped: %.40q", r.origin, strings.Join(r.cells, " ")))
	}
	return nil
}

// isRemark reports whether a row is a rule, a subtitle, a footnote or a total. A host that only lacks
// its address is none, and neither is a row with another separator.
func isRemark(cells []string, fields map[string]string) bool {
	if strings.Trim(strings.Join(cells, ""), "-=:+") == "" {
		return true
	}
	if slices.Contains([]string{"total", "subtotal", "grandtotal", "sum", "count"}, title(cells[0])) {
		return !isAddress(Canonical(fields[Address]))
	}
	if len(cells) == 1 {
		return strings.Contains(cells[0], " ") && strings.Count(cells[0], ".") < 3
	}
	return fields[Name] == "" && fields[Address] == ""
}
