package reclaim

import (
	"cmp"
	"regexp"
	"strings"
)

// Warnings about entries.
const (
	doubtOperator    = "is taken literally, because entries have no operators or patterns; to match the command name only, write "
	doubtArguments   = "is compared with the name of a program, without arguments; remove comm: to search the command line"
	doubtCommandLine = "is compared with the name of a program, without arguments; for a command line, use " + keySubstrings
	doubtPrefix      = "comm: only works in spec.killIfCommands; in this file, put the name alone into " + keyCommands
)

// Punctuation that syntaxFault accepts because real arguments can have it, although a list or a
// pattern is more likely. An example is "/usr/bin/idea, code", which looks like "/games/Papers, Please".
var (
	ambiguousPunctuation = regexp.MustCompile(`[][{}|]|[,;] |^\(`)
	commaBeforeName      = regexp.MustCompile(`,\D`)
)

// Doubt returns why a valid entry of spec.killIfCommands is probably a mistake, or an empty string.
func Doubt(entry string) string {
	command, substring := splitEntry(entry)
	var doubt string
	switch {
	case command == "", strings.Contains(command, " ") && substring != "":
		doubt = doubtSubstring(substring, nameInSpec)
	case isCommandLine(command):
		doubt = doubtArguments
	default:
		doubt = doubtCommand(command, nameInSpec)
	}
	if doubt == "" {
		return ""
	}
	return about(entry, doubt)
}

// doubtCommand returns why a valid entry of match_commands is probably a mistake, or an empty string.
func doubtCommand(s, byName string) string {
	bare := Bare(s)
	switch doubt := doubtSyntax(bare, byName); {
	case doubt != "":
		return doubt
	case isCommandLine(bare):
		return doubtCommandLine
	case bare != s:
		return "has surrounding quotes or spaces, which are not needed; remove them"
	}
	return ""
}

// isCommandLine reports whether a name looks like a program with its arguments.
func isCommandLine(name string) bool {
	return strings.Contains(name, " -") || strings.Contains(name, " ") && len(name) > commBytes
}

// doubtSubstring is doubtCommand for match_argv_substrings.
func doubtSubstring(s, byName string) string {
	if Bare(s) != s {
		return "is matched including its surrounding quotes or spaces; remove them unless the arguments contain them"
	}
	return doubtSyntax(s, byName)
}

// doubtSyntax returns the result of syntaxFault, or else a warning about punctuation that may be meant literally.
func doubtSyntax(text, byName string) string {
	var doubt string
	hasStrayStar := strings.Contains(text, "*") && !classPath.MatchString(text)
	switch {
	case strings.HasPrefix(text, "="):
		doubt = doubtOperator + byName
	case hasStrayStar, ambiguousPunctuation.MatchString(text), commaBeforeName.MatchString(beforeOptions(text)):
		doubt = "looks like a list or a pattern, but is matched literally; write each program as a separate entry"
	}
	return cmp.Or(syntaxFault(text, byName), doubt)
}
