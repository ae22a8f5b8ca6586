package reclaim

import (
	"slices"
	"strings"
)

// NamePrefix marks an entry of spec.killIfCommands that is only compared with command names:
// "comm:code" matches VS Code, but not `dmidecode` or `ls ~/code`.
const NamePrefix = "comm:"

// NameOnly returns the name in an entry with NamePrefix. The prefix may be in any case, and quotes
// and whitespace may surround the entry, the colon and the name.
func NameOnly(entry string) (name string, ok bool) {
	prefix, name, found := strings.Cut(Bare(entry), ":")
	if !found || !strings.EqualFold(strings.Trim(prefix, blanks)+":", NamePrefix) {
		return "", false
	}
	return Bare(name), true
}

// checkName returns what is wrong with the name after NamePrefix, or an empty string.
func checkName(name string) string {
	switch {
	case name == "":
		return "the name is missing; add it, as in comm:code"
	case strings.Contains(name, "/"):
		return "a command name has no '/'; give the last part of the path, or remove comm: to search the arguments"
	}
	return checkCommand(name)
}

// Entries returns the entries of both lists, in the form in which the reason of a request names
// them.
func (c Config) Entries() []string { return slices.Concat(c.MatchCommands, c.MatchArgvSubstrings) }
