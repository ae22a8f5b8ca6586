package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"sigs.k8s.io/yaml"
)

func formats() []string { return []string{"table", "wide", "json", "yaml"} }

func (p *plugin) structured() bool { return p.output == "json" || p.output == "yaml" }

// print writes found in the format of the flag --output. table writes the table.
func (p *plugin) print(found any, table func(io.Writer) error) error {
	var out strings.Builder
	write := table
	if p.structured() {
		write = func(to io.Writer) error {
			encoder := json.NewEncoder(to)
			if p.output == "json" {
				encoder.SetIndent("", "  ")
			}
			return encoder.Encode(found)
		}
	}
	if err := write(&out); err != nil {
		return err
	}
	text, err := p.encode(out.String())
	if err == nil {
		_, err = p.out.Write(text)
	}
	return err
}

// encode makes a table or JSON safe for a terminal. Values in JSON and YAML stay the same.
func (p *plugin) encode(text string) ([]byte, error) {
	if !p.structured() {
		return []byte(printable(text)), nil
	}
	var escaped []byte
	for _, r := range text {
		switch high, low := utf16.EncodeRune(r); {
		case r == '\n' || unicode.IsPrint(r):
			escaped = utf8.AppendRune(escaped, r)
		case p.output == "yaml": // has no surrogate pairs
			escaped = fmt.Appendf(escaped, `\U%08x`, r)
		case high != unicode.ReplacementChar:
			escaped = fmt.Appendf(escaped, `\u%04x\u%04x`, high, low)
		default:
			escaped = fmt.Appendf(escaped, `\u%04x`, r)
		}
	}
	if p.output == "yaml" {
		return yaml.JSONToYAML(escaped)
	}
	return escaped, nil
}

// printable replaces control characters, which could change the terminal: reasons and messages
// contain text of Nodes and users.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

// table writes rows in columns; the first one is the header.
func table(to io.Writer, rows [][]string) error {
	columns := tabwriter.NewWriter(to, 0, 0, 3, ' ', 0)
	for _, row := range rows {
		for i, cell := range row {
			row[i] = oneLine(cell)
		}
		fmt.Fprintln(columns, strings.Join(row, "\t"))
	}
	return columns.Flush()
}

// oneLine replaces tabs and newlines, which would begin another cell or row.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// minutes is the time format of tables, in the user's time zone.
const minutes = "2006-01-02 15:04"
