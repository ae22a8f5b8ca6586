package reclaim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Characters that come with a pasted entry. invisible has tab, carriage return, no-break space,
// zero-width space and byte order mark.
const (
	invisible = "\t\r\u00a0\u200b\ufeff"
	blanks    = " " + invisible
	quotes    = "'\"`‘’“”"
)

// commBytes is the length to which the kernel cuts a command name.
const commBytes = 15

// Bare returns an entry without the blanks and the pair of quotes around it. An entry of
// match_commands matches both as it is written and in this form.
func Bare(entry string) string { return strings.Trim(unquote(entry), blanks) }

// unquote returns the text between the quotes around an entry, or the entry if there are none.
func unquote(entry string) string {
	s := strings.Trim(entry, blanks)
	first, opening := utf8.DecodeRuneInString(s)
	last, closing := utf8.DecodeLastRuneInString(s[opening:])
	inner := s[opening : len(s)-closing]
	if strings.ContainsRune(quotes, first) && strings.ContainsRune(quotes, last) && !strings.ContainsAny(inner, quotes) {
		return inner
	}
	return entry
}

// minSubstringBytes excludes entries of one and two letters from the argument search: "go" would
// match most command lines.
const minSubstringBytes = 3

// ConfigFor returns the configuration for spec.killIfCommands, without the entries that an agent
// would refuse. Patterns and lists stay, as literal text. An entry with '/' can only match arguments.
// An entry with NamePrefix, or under three bytes, is only compared with command names. Any other is
// used for both.
func ConfigFor(killIfCommands []string) Config {
	c := emptyConfig()
	for _, entry := range killIfCommands {
		if checkUsable(entry) != nil {
			continue
		}
		command, substring := splitEntry(entry)
		if command != "" {
			c.MatchCommands = append(c.MatchCommands, command)
		}
		if substring != "" {
			c.MatchArgvSubstrings = append(c.MatchArgvSubstrings, substring)
		}
	}
	return c
}

// splitEntry returns what an entry of spec.killIfCommands adds to each list, or empty strings. The
// substring keeps its spaces, because "java " is a way to exclude javac.
func splitEntry(entry string) (command, substring string) {
	if name, ok := NameOnly(entry); ok {
		return name, ""
	}
	command, substring = Bare(entry), strings.Trim(entry, invisible)
	substitution := strings.HasPrefix(entry, "`") && strings.Contains(command, " ") // as in the arguments of a shell
	if unquote(entry) == command && len(command) >= minSubstringBytes && !substitution {
		substring = command
	}
	if strings.Contains(command, "/") {
		command = ""
	}
	if len(substring) < minSubstringBytes {
		substring = ""
	}
	return command, substring
}

// CheckEntry returns why an entry of spec.killIfCommands cannot match the owner's program, or nil. The
// error names the entry and the remedy. It is the one rule of the controller and the kubectl plugin.
func CheckEntry(entry string) error { return cmp.Or(checkUsable(entry), checkLiteral(entry)) }

// checkUsable returns why ConfigFor skips an entry, or nil.
func checkUsable(entry string) error {
	command, substring := splitEntry(entry)
	fault := checkSubstring(Bare(entry))
	switch _, prefixed := NameOnly(entry); {
	case prefixed:
		fault = checkName(command)
	case command != "":
		fault = checkCommand(command)
	case fault == "" && substring == "":
		fault = fmt.Sprintf("would be found in the arguments of almost every process; give at least %d characters", minSubstringBytes)
	}
	if fault == "" {
		return nil
	}
	return errors.New(about(entry, fault))
}

// about puts an entry in front of a text about it.
func about(entry, text string) string { return fmt.Sprintf("%q: %s", cut(entry, maxShortEntry), text) }

// checkCommand returns what is wrong with an entry of match_commands, or an empty string.
func checkCommand(s string) string {
	s = Bare(s)
	if strings.Contains(s, "/") {
		return "a command name has no '/'; give the last part of the path, or use " + keySubstrings
	}
	if s == "systemd" || s == "init" || IsMachinery(s) {
		return "always runs on a node, so it can't show that the owner is back; remove it"
	}
	return checkSubstring(s)
}

// checkSubstring returns what is wrong with an entry of either list, or an empty string.
func checkSubstring(s string) string {
	switch {
	case s == "":
		return "an empty string would match every process; remove it"
	case strings.ContainsAny(s, "\x00\n"):
		return "an entry is one line without NUL"
	}
	return ""
}
