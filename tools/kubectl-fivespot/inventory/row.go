package inventory

import (
	"encoding/csv"
	"fmt"
	"net"
	"strings"
)

// row is a record of a CSV file. It has several lines if a quoted cell contains a line break.
type row struct {
	// origin is the file and the first line, followed by ": ".
	origin string
	text   string
	// cells ends with the last cell that has a value.
	cells []string
}

func newReader(text string, separator rune) *csv.Reader {
	rows := csv.NewReader(strings.NewReader(text))
	rows.Comma, rows.FieldsPerRecord, rows.LazyQuotes, rows.TrimLeadingSpace = separator, -1, true, separator != '\t'
	return rows
}

// readCells returns the cells of the next record up to the last one with a value, or nil at the end.
func readCells(rows *csv.Reader) []string {
	cells, _ := rows.Read() // with lazy quotes and any number of fields, the only error is the end
	for i := range cells {
		cells[i] = Clean(cells[i])
	}
	for len(cells) > 0 && cells[len(cells)-1] == "" {
		cells = cells[:len(cells)-1]
	}
	return cells
}

// next reads the next row into f.row, and reports whether there is one.
func (f *file) next() bool {
	start := f.rows.InputOffset()
	cells := readCells(f.rows)
	if cells == nil {
		return false
	}
	line, _ := f.rows.FieldPos(0)
	f.row = row{fmt.Sprintf("%s:%d: ", f.path, line), strings.TrimSpace(f.text[start:f.rows.InputOffset()]), cells}
	return true
}

// checkLines returns an error if one line of a row is another host, which ditto marks or an unclosed
// quotation mark have pulled into a cell. It notes the other lines, which may be mistyped hosts.
func (f *file) checkLines(r row) error {
	first, rest, hasSeveral := strings.Cut(r.text, "\n")
	if !hasSeveral {
		return nil
	}
	own := strings.ToLower(f.header.fields(r.cells)[Name])
	for line := range strings.Lines(r.text) {
		cells := f.cellsOfLine(line)
		isEndOfNote := len(cells) > len(f.header.cells) && strings.Count(line, `"`)%2 == 1 // its separators shift the columns
		host, err := New(f.header.fields(cells), f.defaults)
		if hasIP := isName(host.Name) && net.ParseIP(host.Address) != nil; host.Name != own && (hasIP || err == nil && !isEndOfNote) {
			return fmt.Errorf("a quoted cell contains the row of %s; add the closing quotation mark, or replace ditto marks (\") with their values", host.Name)
		}
	}
	f.Notes = append(f.Notes, fmt.Sprintf("%s%d lines are read as one row, because a quoted cell continues after %.40q with %.80q",
		r.origin, strings.Count(r.text, "\n")+1, first, rest))
	return nil
}

// cellsOfLine returns the cells that a line has by itself. A ditto mark counts as an empty cell.
func (f *file) cellsOfLine(line string) []string {
	separator := string(f.rows.Comma)
	cells := strings.Split(line, separator)
	for i, cell := range cells {
		if strings.TrimSpace(cell) == `"` {
			cells[i] = `""`
		}
	}
	return readCells(newReader(strings.Join(cells, separator), f.rows.Comma))
}
