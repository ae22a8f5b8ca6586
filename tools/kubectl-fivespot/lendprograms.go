package main

import (
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"

	"5spot.finos.org/node-reclaim/api/reclaim"
	"5spot.finos.org/node-reclaim/tools/kubectl-fivespot/inventory"
)

// entries returns the value for spec.killIfCommands, or nil to keep that of the template.
func (o *lendOptions) entries() any {
	if o.programs == nil {
		return nil
	}
	entries := []any{}
	for _, value := range o.programs {
		for _, entry := range splitPrograms(value) {
			entry = inventory.Clean(entry)
			if name, prefixed := reclaim.NameOnly(entry); prefixed {
				entry = reclaim.NamePrefix + inventory.Clean(name)
			}
			if entry != "" {
				entries = append(entries, entry)
			}
		}
	}
	return entries
}

// withLineBreaks returns a pasted list without its key, and with each YAML item on its own line.
func withLineBreaks(value string) string {
	value = regexp.MustCompile(`^\s*"?killIfCommands"?:`).ReplaceAllString(value, "")
	// A block list that has lost its line breaks would be one entry, or end at its first comment.
	if trimmed := strings.TrimSpace(value); strings.HasPrefix(trimmed, "- ") && !strings.Contains(trimmed, "\n") {
		value = strings.ReplaceAll(trimmed, " - ", "\n- ")
	}
	return value
}

// splitPrograms splits one value of --programs, which may have been pasted from a manifest.
func splitPrograms(value string) []string {
	value = withLineBreaks(value)
	if items, ok := yamlStrings(value); ok {
		return items
	}
	// Some lists are clear although YAML does not read them as strings, such as [comm: code, yes].
	value = regexp.MustCompile(`(?m)(^|\s)# .*$`).ReplaceAllString(value, "")
	value = regexp.MustCompile(`^\[([^\[\]]*)\]$`).ReplaceAllString(inventory.Clean(value), "$1")
	value = regexp.MustCompile(`(?m)^\s*- `).ReplaceAllString(value, "")
	return strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(",;\t\r\n", r) })
}

// yamlStrings returns the items of a YAML or JSON list, and whether all are non-empty strings.
func yamlStrings(text string) (items []string, ok bool) {
	// Without the key, the parser would ignore text after the list, and read [Ss]team as [Ss]. All
	// lines get the same indentation, because the first line of a paste often loses its own.
	document := "list:\n" + regexp.MustCompile(`(?m)^[\t\p{Zs}]*`).ReplaceAllString(text, " ")
	var parsed struct{ List []any }
	if yaml.Unmarshal([]byte(document), &parsed) != nil {
		return nil, false
	}
	for _, item := range parsed.List {
		entry, _ := item.(string)
		if entry == "" {
			return nil, false
		}
		items = append(items, entry)
	}
	return items, len(items) > 0
}
