package inventory

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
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
		f := &file{path: path, defaults: defaults, rows: csv.NewReader(strings.NewReader(text))}
		f.rows.Comma, f.rows.FieldsPerRecord, f.rows.LazyQuotes, f.rows.TrimLeadingSpace = separator, -1, true, separator != '\t'
		var above []row
		for range maxTitleRows {
			if f.header = parseHeader(f.next(), columns); f.header.missing == nil {
				err := f.readRows()
				f.Notes = append(f.notesAbove(above), f.Notes...)
				return f.Inventory, err
			}
			if len(f.header.cells) > 0 {
				above = append(above, row{f.origin(), f.header.cells})
			}
			if f.header.isCloserThan(closest) {
				closest = f.header
			}
		}
	}
	return Inventory{}, fmt.Errorf("%s: %w", path, closest.whyNot(columns))
}

// decode converts UTF-16 with a byte order mark and Windows-1252 to UTF-8, and all line ends to \n.
func decode(from io.Reader) (string, error) {
	data, err := io.ReadAll(io.LimitReader(from, maxBytes+1))
	if err != nil {
		return "", err
	}
	if len(data) > maxBytes {
		return "", fmt.Errorf("larger than %d MiB; remove unused columns or split it", maxBytes>>20)
	}
	fallback := unicode.UTF8.NewDecoder()
	if !utf8.Valid(data) {
		fallback = charmap.Windows1252.NewDecoder()
	}
	data, _, err = transform.Bytes(unicode.BOMOverride(fallback), data)
	if err != nil || bytes.ContainsRune(data, 0) {
		return "", errors.New("not a text file; save the sheet as CSV in UTF-8")
	}
	data = regexp.MustCompile("\x1b\\[[0-9;]*m").ReplaceAll(data, nil) // colours of a terminal
	return strings.NewReplacer("\r\n", "\n", "\r", "\n", "\x1a", "").Replace(string(data)), nil
}

type file struct {
	Inventory
	path     string
	defaults map[string]string
	rows     *csv.Reader
	header   *header
}

// next returns the cells of the next row up to the last one with a value, or nil at the end.
func (f *file) next() []string {
	cells, _ := f.rows.Read() // with lazy quotes and any number of fields, the only error is the end
	for i := range cells {
		cells[i] = Clean(cells[i])
	}
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	return cells
}

func (f *file) origin() string {
	line, _ := f.rows.FieldPos(0)
	return fmt.Sprintf("%s:%d: ", f.path, line)
}

func (f *file) readRows() error {
	if err := f.noteColumns(); err != nil {
		return err
	}
	var errs []error
	for cells := f.next(); cells != nil; cells = f.next() {
		if err := f.readRow(cells); err != nil {
			errs = append(errs, fmt.Errorf("%s%w", f.origin(), err))
		}
		if len(f.Hosts)+len(errs) > maxHosts {
			return fmt.Errorf("%s: more than %d hosts; split it", f.path, maxHosts)
		}
	}
	if len(f.Hosts)+len(errs) == 0 {
		return fmt.Errorf("%s: no hosts; add one row per host below the header", f.path)
	}
	return errors.Join(errs...)
}

func (f *file) readRow(cells []string) error {
	fields := f.header.fields(cells)
	switch {
	case slices.ContainsFunc(cells, f.containsRow):
		return errors.New("a quoted cell runs into the next rows; add its closing quotation mark")
	case strings.Trim(strings.Join(cells, ""), "-=:+") == "" || slices.Equal(cells, f.header.cells):
		return nil
	case strings.HasPrefix(cells[0], "#") && !strings.EqualFold(cells[0], "#N/A"), isRemark(cells, fields):
		f.Notes = append(f.Notes, fmt.Sprintf("%scomment or row without a host skipped: %.40q", f.origin(), strings.Join(cells, " ")))
		return nil
	case len(cells) > len(f.header.cells):
		return fmt.Errorf("more cells than the header has titles; add a title, or quote the cell that contains %q", f.rows.Comma)
	}
	if key := fields[KeyFile]; key != "" && !filepath.IsAbs(key) && !strings.HasPrefix(key, "~") {
		fields[KeyFile] = filepath.Join(filepath.Dir(f.path), key)
	}
	host, err := New(fields, f.defaults)
	if err == nil {
		host.Origin = f.origin()
		f.Hosts = append(f.Hosts, host)
		f.noteUnwoken(host, fields)
	}
	return err
}

// containsRow reports whether a later line of a cell reads like a host. A quotation mark that is not
// closed would otherwise hide all following hosts.
func (f *file) containsRow(cell string) bool {
	return slices.ContainsFunc(strings.Split(cell, "\n")[1:], func(line string) bool {
		_, err := New(f.header.fields(strings.Split(line, string(f.rows.Comma))), f.defaults)
		return err == nil
	})
}

// isRemark reports whether a row is a subtitle, a footnote or a total. A host that only lacks its
// address is none, and neither is a row with another separator.
func isRemark(cells []string, fields map[string]string) bool {
	if slices.Contains([]string{"total", "subtotal", "grandtotal", "sum", "count"}, title(cells[0])) {
		return !isAddress(Canonical(fields[Address]))
	}
	if len(cells) == 1 {
		return strings.Contains(cells[0], " ") && strings.Count(cells[0], ".") < 3
	}
	return fields[Name] == "" && fields[Address] == ""
}
