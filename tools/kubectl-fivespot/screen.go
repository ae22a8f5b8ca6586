package main

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"
)

const (
	// screenRows is the number of rows of a table from which a screen shows a summary.
	screenRows = 10
	// minWidth is the smallest screen that output is fitted to, and minCell the smallest column.
	minWidth, minCell = 60, 16
	gap               = 2
)

// screen is the width that output has to fit. With 0, every row is one complete line, as scripts
// expect.
type screen int

// screenOf returns the width in COLUMNS, or else that of the terminal.
func screenOf(out *os.File) screen {
	width, err := strconv.Atoi(os.Getenv("COLUMNS"))
	if err != nil {
		width, _, err = term.GetSize(int(out.Fd()))
	}
	if err != nil {
		return 0
	}
	if width <= 0 { // a terminal of unknown size
		return 80
	}
	return screen(max(width, minWidth))
}

// table writes rows that begin with namespace and name. Names are never cut, because users copy
// them: long ones get a line of their own.
func (s screen) table(to io.Writer, rows [][]string) error {
	if s == 0 {
		return table(to, rows)
	}
	widths := make([]int, len(rows[0])-1)
	for _, row := range rows {
		for i := range widths {
			widths[i] = max(widths[i], utf8.RuneCountInString(oneLine(row[i]))+gap)
		}
	}
	for _, row := range rows {
		var start strings.Builder
		for i, width := range widths {
			fmt.Fprintf(&start, "%-*s", width, oneLine(row[i]))
		}
		if utf8.RuneCountInString(start.String())+minCell <= int(s) {
			s.wrap(to, start.String(), row[len(widths)])
			continue
		}
		s.wrap(to, "", row[0]+" "+row[1])
		s.wrap(to, "  ", strings.Join(row[2:], " | "))
	}
	return nil
}

// wrap writes text after start, and indents further lines to the same column.
func (s screen) wrap(to io.Writer, start, text string) {
	indent := strings.Repeat(" ", utf8.RuneCountInString(start))
	if slices.ContainsFunc(strings.Fields(text), func(word string) bool { return len(indent+word) > int(s) }) {
		indent = "    " // room for a name of 63 characters
	}
	line := start
	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
			line += word
		case s > 0 && utf8.RuneCountInString(line+word) >= int(s):
			fmt.Fprintln(to, line)
			line = indent + word
		default:
			line += " " + word
		}
	}
	fmt.Fprintln(to, line)
}

// note is a message about one machine.
type note struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Message   string `json:"message"`
	// group stands for the message in a summary. If empty, the message itself does.
	group string
}

// notes writes one row for each machine, or one for each group if there are too many.
func (s screen) notes(to io.Writer, heading string, notes []note) error {
	if s == 0 || len(notes) <= screenRows {
		rows := [][]string{{"NAMESPACE", "NAME", heading}}
		for _, n := range notes {
			rows = append(rows, []string{n.Namespace, n.Name, n.Message})
		}
		return s.table(to, rows)
	}
	groups, names := []string{}, map[string][]string{}
	for _, n := range notes {
		if n.group == "" {
			n.group = n.Message
		}
		if names[n.group] == nil {
			groups = append(groups, n.group)
		}
		names[n.group] = append(names[n.group], n.Name)
	}
	slices.SortStableFunc(groups, func(a, b string) int { return len(names[b]) - len(names[a]) })
	fmt.Fprintln(to, "MACHINES   "+heading)
	for _, group := range groups {
		s.wrap(to, fmt.Sprintf("%-11d", len(names[group])), group+" ("+some(names[group])+")")
	}
	return nil
}

// some returns the first names of a list, and the number of the others.
func some(names []string) string {
	const shown = 2
	if len(names) <= shown+1 {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
}

// failure writes an error. A bulk action can fail for every machine, so a screen shows the first
// lines only.
func (s screen) failure(to io.Writer, err error) {
	lines := strings.Split(printable(err.Error()), "\n")
	if s > 0 && len(lines) > screenRows {
		lines = append(lines[:screenRows/2], fmt.Sprintf("and %d more; -o wide shows all", len(lines)-screenRows/2))
	}
	fmt.Fprintln(to, "kubectl fivespot:", strings.Join(lines, "\n"))
}
